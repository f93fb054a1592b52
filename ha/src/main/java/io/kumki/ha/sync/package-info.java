/** Which standbys must confirm a commit. */
@NullMarked
package io.kumki.ha.sync;

import org.jspecify.annotations.NullMarked;
