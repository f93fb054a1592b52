/** Reads the files and variables of a configuration, for the agent and for kumkictl. */
@NullMarked
package io.kumki.config.source;

import org.jspecify.annotations.NullMarked;
