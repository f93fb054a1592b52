/** The versions of other programs that this release was tested with. */
@NullMarked
package io.kumki.common.versions;

import org.jspecify.annotations.NullMarked;
