/** The base classes and the options that commands share. */
@NullMarked
package io.kumki.ctl.command.base;

import org.jspecify.annotations.NullMarked;
