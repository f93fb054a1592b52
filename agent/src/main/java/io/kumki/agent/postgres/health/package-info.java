/** Observes the server, its volumes and its archiver. */
@NullMarked
package io.kumki.agent.postgres.health;

import org.jspecify.annotations.NullMarked;
