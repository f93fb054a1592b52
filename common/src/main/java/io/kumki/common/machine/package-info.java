/** Keeps the machine's time zone and language out of Kumki's own work. */
@NullMarked
package io.kumki.common.machine;

import org.jspecify.annotations.NullMarked;
