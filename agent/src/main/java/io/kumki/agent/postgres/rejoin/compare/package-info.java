/** Compares the local WAL with the leader's. */
@NullMarked
package io.kumki.agent.postgres.rejoin.compare;

import org.jspecify.annotations.NullMarked;
