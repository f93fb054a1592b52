/** Runs a PgBouncer that follows the primary (ADR 20). */
@NullMarked
package io.kumki.agent.features.pooler;

import org.jspecify.annotations.NullMarked;
