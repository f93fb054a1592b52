/** The commands for backups, dumps, restores, major upgrades and Citus. */
@NullMarked
package io.kumki.ctl.command.data;

import org.jspecify.annotations.NullMarked;
