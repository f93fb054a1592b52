/** Scheduled dumps with {@code pg_dump}, and loading one into a database. */
@NullMarked
package io.kumki.agent.features.dump;

import org.jspecify.annotations.NullMarked;
