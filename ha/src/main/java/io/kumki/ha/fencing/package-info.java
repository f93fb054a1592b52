/** Whether this server must stop, because another one may be the primary. */
@NullMarked
package io.kumki.ha.fencing;

import org.jspecify.annotations.NullMarked;
