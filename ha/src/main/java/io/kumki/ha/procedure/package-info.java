/** What all cluster-wide operations in steps have in common (ADR 19). */
@NullMarked
package io.kumki.ha.procedure;

import org.jspecify.annotations.NullMarked;
