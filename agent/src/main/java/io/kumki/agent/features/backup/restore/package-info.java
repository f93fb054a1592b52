/** The restore of a running cluster to a point in time, and its undo (ADR 13). */
@NullMarked
package io.kumki.agent.features.backup.restore;

import org.jspecify.annotations.NullMarked;
