/** How to lead, and how to hand over. */
@NullMarked
package io.kumki.ha.leader;

import org.jspecify.annotations.NullMarked;
