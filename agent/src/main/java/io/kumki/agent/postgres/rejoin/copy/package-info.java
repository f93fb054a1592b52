/** Fills the data directory by a base backup or an operator's replica method. */
@NullMarked
package io.kumki.agent.postgres.rejoin.copy;

import org.jspecify.annotations.NullMarked;
