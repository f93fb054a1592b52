/**
 * Loads the configuration as written: files, variables, the image's defaults and the saved dynamic
 * configuration.
 */
@NullMarked
package io.kumki.agent.config.source;

import org.jspecify.annotations.NullMarked;
