/** The steps of a rolling restart, and the order of the members. */
@NullMarked
package io.kumki.ha.rolling;

import org.jspecify.annotations.NullMarked;
