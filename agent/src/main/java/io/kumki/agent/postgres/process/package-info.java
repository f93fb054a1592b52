/** Starts, stops, reloads and promotes the server. */
@NullMarked
package io.kumki.agent.postgres.process;

import org.jspecify.annotations.NullMarked;
