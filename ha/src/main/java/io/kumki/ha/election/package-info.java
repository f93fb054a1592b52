/** Which member leads next. */
@NullMarked
package io.kumki.ha.election;

import org.jspecify.annotations.NullMarked;
