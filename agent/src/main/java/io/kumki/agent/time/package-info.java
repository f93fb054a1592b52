/** Clocks, timers and deadlines. */
@NullMarked
package io.kumki.agent.time;

import org.jspecify.annotations.NullMarked;
