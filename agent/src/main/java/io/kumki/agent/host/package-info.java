/** The agent's process on its machine: signals, systemd, logs and runtime files. */
@NullMarked
package io.kumki.agent.host;

import org.jspecify.annotations.NullMarked;
