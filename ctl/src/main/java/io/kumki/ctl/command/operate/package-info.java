/** The commands that change the leader, or act on members. */
@NullMarked
package io.kumki.ctl.command.operate;

import org.jspecify.annotations.NullMarked;
