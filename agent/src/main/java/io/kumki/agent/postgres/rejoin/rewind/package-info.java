/** Runs pg_rewind, and the crash recovery before it. */
@NullMarked
package io.kumki.agent.postgres.rejoin.rewind;

import org.jspecify.annotations.NullMarked;
