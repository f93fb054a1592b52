/** What an agent checks and prepares before its loop begins. */
@NullMarked
package io.kumki.agent.start;

import org.jspecify.annotations.NullMarked;
