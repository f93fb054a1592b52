/** Small JDBC queries that agent and client share. */
@NullMarked
package io.kumki.dcs.sql;

import org.jspecify.annotations.NullMarked;
