/** The meters and formats of {@code /metrics}. */
@NullMarked
package io.kumki.restapi.metrics;

import org.jspecify.annotations.NullMarked;
