/** Adds, drains and removes Citus worker groups through the coordinator. */
@NullMarked
package io.kumki.ctl.citus;

import org.jspecify.annotations.NullMarked;
