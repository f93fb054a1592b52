/** Which replication slots must exist. */
@NullMarked
package io.kumki.ha.slots;

import org.jspecify.annotations.NullMarked;
