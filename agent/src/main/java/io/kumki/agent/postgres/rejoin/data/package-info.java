/** Keeps old data safe while it is replaced, and removes it afterwards. */
@NullMarked
package io.kumki.agent.postgres.rejoin.data;

import org.jspecify.annotations.NullMarked;
