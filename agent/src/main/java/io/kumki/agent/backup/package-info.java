/** Scheduled backups with pgBackRest. */
@NullMarked
package io.kumki.agent.backup;

import org.jspecify.annotations.NullMarked;
