/** The decision core: pure functions over records. No clock, no I/O, no Vert.x. */
@NullMarked
package io.kumki.ha;

import org.jspecify.annotations.NullMarked;
