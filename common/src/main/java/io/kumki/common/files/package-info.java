/** Replacing files safely, and texts that may not be UTF-8. */
@NullMarked
package io.kumki.common.files;

import org.jspecify.annotations.NullMarked;
