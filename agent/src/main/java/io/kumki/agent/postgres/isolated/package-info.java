/** Servers that have no effect outside their data directory. */
@NullMarked
package io.kumki.agent.postgres.isolated;

import org.jspecify.annotations.NullMarked;
