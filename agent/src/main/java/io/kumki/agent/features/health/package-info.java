/** Gathers the evidence for the verdict on health. It never affects a decision. */
@NullMarked
package io.kumki.agent.features.health;

import org.jspecify.annotations.NullMarked;
