/** What a cluster looks like to an operator: roles, lags, the member table, and readiness. */
@NullMarked
package io.kumki.ctl.members;

import org.jspecify.annotations.NullMarked;
