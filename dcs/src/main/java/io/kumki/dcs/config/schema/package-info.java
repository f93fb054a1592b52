/** One description of each setting, and the hints and masking that come from it. */
@NullMarked
package io.kumki.dcs.config.schema;

import org.jspecify.annotations.NullMarked;
