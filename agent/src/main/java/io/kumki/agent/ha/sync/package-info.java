/** Which standbys must confirm a commit. */
@NullMarked
package io.kumki.agent.ha.sync;

import org.jspecify.annotations.NullMarked;
