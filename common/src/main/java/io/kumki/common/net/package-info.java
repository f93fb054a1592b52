/** Name servers, and connections that end when the other machine dies. */
@NullMarked
package io.kumki.common.net;

import org.jspecify.annotations.NullMarked;
