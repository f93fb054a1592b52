/** The driver of a rolling restart. */
@NullMarked
package io.kumki.agent.features.rolling;

import org.jspecify.annotations.NullMarked;
