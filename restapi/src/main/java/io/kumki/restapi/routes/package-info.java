/** The table of endpoints, their handlers and the dashboard. */
@NullMarked
package io.kumki.restapi.routes;

import org.jspecify.annotations.NullMarked;
