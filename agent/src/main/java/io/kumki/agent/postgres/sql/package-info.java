/** Connections, credentials and roles. */
@NullMarked
package io.kumki.agent.postgres.sql;

import org.jspecify.annotations.NullMarked;
