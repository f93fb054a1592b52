/** What all steps of a rejoin share: the source server, history files and WAL commands. */
@NullMarked
package io.kumki.agent.postgres.rejoin;

import org.jspecify.annotations.NullMarked;
