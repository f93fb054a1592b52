/** Writes the server's parameters, recovery settings and access rules. */
@NullMarked
package io.kumki.agent.postgres.settings;

import org.jspecify.annotations.NullMarked;
