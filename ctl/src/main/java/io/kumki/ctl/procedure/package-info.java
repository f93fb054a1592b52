/** The operator's side of the key {@code procedure}. */
@NullMarked
package io.kumki.ctl.procedure;

import org.jspecify.annotations.NullMarked;
