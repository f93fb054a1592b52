/** The right to lead: the lease, its deadline, and the guards that enforce it. */
@NullMarked
package io.kumki.agent.lease;

import org.jspecify.annotations.NullMarked;
