/**
 * The records of a configuration. The subpackages produce them, and each imports only earlier ones:
 * schema, source, check, reader, merge.
 */
@NullMarked
package io.kumki.agent.config;

import org.jspecify.annotations.NullMarked;
