/** The REST API's ports to the agent, and the records that pass through them. */
@NullMarked
package io.kumki.restapi;

import org.jspecify.annotations.NullMarked;
