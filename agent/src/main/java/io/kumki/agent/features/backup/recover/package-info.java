/** Creates a cluster from a pgBackRest repository, and keeps an empty one away from its backups. */
@NullMarked
package io.kumki.agent.features.backup.recover;

import org.jspecify.annotations.NullMarked;
