/** Tells features about changes of the primary. */
@NullMarked
package io.kumki.agent.roles;

import org.jspecify.annotations.NullMarked;
