/** A machine's checks and files, for its first installation and for updates. */
@NullMarked
package io.kumki.ctl.install.machine;

import org.jspecify.annotations.NullMarked;
