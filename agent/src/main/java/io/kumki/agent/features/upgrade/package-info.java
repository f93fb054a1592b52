/** The jobs of a major upgrade, and the driver that runs them (ADR 21). */
@NullMarked
package io.kumki.agent.features.upgrade;

import org.jspecify.annotations.NullMarked;
