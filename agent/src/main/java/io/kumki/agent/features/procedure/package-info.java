/** What the drivers of the key {@code procedure} share (ADR 19). */
@NullMarked
package io.kumki.agent.features.procedure;

import org.jspecify.annotations.NullMarked;
