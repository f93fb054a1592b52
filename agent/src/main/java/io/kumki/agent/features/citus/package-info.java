/**
 * Citus: workers report changes of their primary, and the coordinator keeps its node table true.
 */
@NullMarked
package io.kumki.agent.features.citus;

import org.jspecify.annotations.NullMarked;
