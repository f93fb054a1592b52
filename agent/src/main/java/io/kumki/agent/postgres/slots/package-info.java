/** Creates, advances, copies and drops replication slots. */
@NullMarked
package io.kumki.agent.postgres.slots;

import org.jspecify.annotations.NullMarked;
