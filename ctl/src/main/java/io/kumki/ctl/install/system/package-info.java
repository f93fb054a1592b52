/** The programs, services and ports that an installation works with. */
@NullMarked
package io.kumki.ctl.install.system;

import org.jspecify.annotations.NullMarked;
