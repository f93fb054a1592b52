/** Takes one machine out of its cluster: as the only survivor, or as a plain Debian server. */
@NullMarked
package io.kumki.ctl.install.wayout;

import org.jspecify.annotations.NullMarked;
