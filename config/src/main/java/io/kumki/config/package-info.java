/** The parts of the configuration that the agent and kumkictl both read. */
@NullMarked
package io.kumki.config;

import org.jspecify.annotations.NullMarked;
