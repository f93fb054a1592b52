/** The node's events, their journal and their subscribers. */
@NullMarked
package io.kumki.restapi.events;

import org.jspecify.annotations.NullMarked;
