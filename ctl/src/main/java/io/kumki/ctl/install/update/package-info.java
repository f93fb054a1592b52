/** Applies a newer bundle to an installed machine, and to its running cluster. */
@NullMarked
package io.kumki.ctl.install.update;

import org.jspecify.annotations.NullMarked;
