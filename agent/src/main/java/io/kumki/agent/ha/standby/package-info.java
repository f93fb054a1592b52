/** How to follow the leader, and how to rejoin it. */
@NullMarked
package io.kumki.agent.ha.standby;

import org.jspecify.annotations.NullMarked;
