/** Runs a PgBouncer that follows the primary (ADR 20). */
@NullMarked
package io.kumki.agent.pooler;

import org.jspecify.annotations.NullMarked;
