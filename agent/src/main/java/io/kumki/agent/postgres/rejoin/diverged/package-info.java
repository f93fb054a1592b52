/** Keeps the WAL that a rewind or a copy removes, because it may have the last copy of commits. */
@NullMarked
package io.kumki.agent.postgres.rejoin.diverged;

import org.jspecify.annotations.NullMarked;
