/** The loop: what the node has learned, its operations, and what it publishes. */
@NullMarked
package io.kumki.agent.node;

import org.jspecify.annotations.NullMarked;
