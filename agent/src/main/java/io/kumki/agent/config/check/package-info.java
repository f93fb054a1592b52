/** Finds mistakes in the local configuration, at start and for {@code --validate-config}. */
@NullMarked
package io.kumki.agent.config.check;

import org.jspecify.annotations.NullMarked;
