/** Connections to the members' PostgreSQL servers. */
@NullMarked
package io.kumki.ctl.sql;

import org.jspecify.annotations.NullMarked;
