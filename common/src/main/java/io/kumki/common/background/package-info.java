/** Blocking work on threads of its own, once or periodically. */
@NullMarked
package io.kumki.common.background;

import org.jspecify.annotations.NullMarked;
