/** The commands for the dynamic configuration. */
@NullMarked
package io.kumki.ctl.command.configure;

import org.jspecify.annotations.NullMarked;
