/** The listener: connections, TLS, access checks, limits and the router. */
@NullMarked
package io.kumki.restapi.server;

import org.jspecify.annotations.NullMarked;
