/** What a health check asks, and whether the node passes it. */
@NullMarked
package io.kumki.restapi.probes;

import org.jspecify.annotations.NullMarked;
