/** Unix sockets for JDBC connections. */
@NullMarked
package io.kumki.agent.postgres.socket;

import org.jspecify.annotations.NullMarked;
