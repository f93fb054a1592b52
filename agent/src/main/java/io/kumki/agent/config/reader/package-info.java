/** Turns the local configuration into records. */
@NullMarked
package io.kumki.agent.config.reader;

import org.jspecify.annotations.NullMarked;
