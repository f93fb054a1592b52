/** The rules and steps of a major upgrade (ADR 21). */
@NullMarked
package io.kumki.ha.upgrade;

import org.jspecify.annotations.NullMarked;
