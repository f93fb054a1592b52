/** Whose data this is, where it comes from, and how new it is. */
@NullMarked
package io.kumki.ha.history;

import org.jspecify.annotations.NullMarked;
