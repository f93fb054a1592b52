/** Which replication slots must exist. */
@NullMarked
package io.kumki.agent.ha.slots;

import org.jspecify.annotations.NullMarked;
