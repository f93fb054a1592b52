/** Which member leads next. */
@NullMarked
package io.kumki.agent.ha.election;

import org.jspecify.annotations.NullMarked;
