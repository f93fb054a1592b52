/** The steps of a password rotation. */
@NullMarked
package io.kumki.agent.ha.passwords;

import org.jspecify.annotations.NullMarked;
