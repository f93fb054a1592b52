/** The commands that show, check or query a cluster. */
@NullMarked
package io.kumki.ctl.command.inspect;

import org.jspecify.annotations.NullMarked;
