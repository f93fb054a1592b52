/** The steps of a password rotation. */
@NullMarked
package io.kumki.ha.passwords;

import org.jspecify.annotations.NullMarked;
