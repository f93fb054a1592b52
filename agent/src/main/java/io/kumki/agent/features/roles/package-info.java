/** Tells features about changes of the primary. */
@NullMarked
package io.kumki.agent.features.roles;

import org.jspecify.annotations.NullMarked;
