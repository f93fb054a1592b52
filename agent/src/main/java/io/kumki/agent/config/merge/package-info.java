/** Merges the local and the dynamic configuration, and prints the result. */
@NullMarked
package io.kumki.agent.config.merge;

import org.jspecify.annotations.NullMarked;
