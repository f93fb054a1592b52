/** The driver of a rolling restart. */
@NullMarked
package io.kumki.agent.rolling;

import org.jspecify.annotations.NullMarked;
