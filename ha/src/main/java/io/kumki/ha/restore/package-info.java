/** The rules and steps of a restore to a point in time, and of its undo (ADR 13). */
@NullMarked
package io.kumki.ha.restore;

import org.jspecify.annotations.NullMarked;
