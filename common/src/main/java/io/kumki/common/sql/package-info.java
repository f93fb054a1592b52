/** Small JDBC queries that agent and client share. */
@NullMarked
package io.kumki.common.sql;

import org.jspecify.annotations.NullMarked;
