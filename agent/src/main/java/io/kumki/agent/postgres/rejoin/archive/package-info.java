/** Archives the WAL that a former primary has left. */
@NullMarked
package io.kumki.agent.postgres.rejoin.archive;

import org.jspecify.annotations.NullMarked;
