/** How to follow the leader, and how to rejoin it. */
@NullMarked
package io.kumki.ha.standby;

import org.jspecify.annotations.NullMarked;
