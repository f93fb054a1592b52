/** Calls to the REST API of other members. */
@NullMarked
package io.kumki.agent.peers;

import org.jspecify.annotations.NullMarked;
