/** How to lead, and how to hand over. */
@NullMarked
package io.kumki.agent.ha.leader;

import org.jspecify.annotations.NullMarked;
