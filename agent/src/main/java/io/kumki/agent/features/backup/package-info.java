/** Scheduled backups with pgBackRest. */
@NullMarked
package io.kumki.agent.features.backup;

import org.jspecify.annotations.NullMarked;
