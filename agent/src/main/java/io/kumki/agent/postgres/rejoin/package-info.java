/** Prepares a member's data directory to follow the leader: compare, rewind, clone. */
@NullMarked
package io.kumki.agent.postgres.rejoin;

import org.jspecify.annotations.NullMarked;
