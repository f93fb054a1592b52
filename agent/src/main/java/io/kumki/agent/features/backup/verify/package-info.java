/** Proves a backup by restoring it into a scratch directory. */
@NullMarked
package io.kumki.agent.features.backup.verify;

import org.jspecify.annotations.NullMarked;
