/** The commands that set up machines, their keys and their applications. */
@NullMarked
package io.kumki.ctl.command.machines;

import org.jspecify.annotations.NullMarked;
