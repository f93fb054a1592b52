/** One description of each setting, and the hints and masking that come from it. */
@NullMarked
package io.kumki.config.schema;

import org.jspecify.annotations.NullMarked;
