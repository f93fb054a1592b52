/** What the drivers of the key {@code procedure} share (ADR 19). */
@NullMarked
package io.kumki.agent.procedure;

import org.jspecify.annotations.NullMarked;
