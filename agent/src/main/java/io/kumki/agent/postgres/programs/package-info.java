/** Runs other programs, with time limits and cancellation. */
@NullMarked
package io.kumki.agent.postgres.programs;

import org.jspecify.annotations.NullMarked;
