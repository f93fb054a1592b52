/** The data directory and the formats of its files. */
@NullMarked
package io.kumki.agent.postgres.files;

import org.jspecify.annotations.NullMarked;
