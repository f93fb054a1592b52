/** How to get a running server, and how to end. */
@NullMarked
package io.kumki.ha.lifecycle;

import org.jspecify.annotations.NullMarked;
