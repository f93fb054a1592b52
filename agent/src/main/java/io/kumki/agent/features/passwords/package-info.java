/** The jobs of a password rotation, their driver, and the choice between a role's two passwords. */
@NullMarked
package io.kumki.agent.features.passwords;

import org.jspecify.annotations.NullMarked;
