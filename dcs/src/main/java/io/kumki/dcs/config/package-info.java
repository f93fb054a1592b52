/** The parts of the configuration that the agent and kumkictl both read. */
@NullMarked
package io.kumki.dcs.config;

import org.jspecify.annotations.NullMarked;
