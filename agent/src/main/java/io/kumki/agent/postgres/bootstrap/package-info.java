/** Creates the first data directory of a cluster. */
@NullMarked
package io.kumki.agent.postgres.bootstrap;

import org.jspecify.annotations.NullMarked;
