/** Makes a running server of Debian's the first member of a cluster. */
@NullMarked
package io.kumki.ctl.install.adoption;

import org.jspecify.annotations.NullMarked;
