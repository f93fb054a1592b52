/** Connects the REST API's ports to the loop. */
@NullMarked
package io.kumki.agent.api;

import org.jspecify.annotations.NullMarked;
