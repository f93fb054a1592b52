/**
 * SLF4J on java.util.logging, with the key-value pairs of a log line kept apart from its sentence.
 */
@NullMarked
package io.kumki.common.logging;

import org.jspecify.annotations.NullMarked;
