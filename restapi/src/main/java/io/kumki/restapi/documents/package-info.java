/** The JSON documents that describe the node and its cluster. */
@NullMarked
package io.kumki.restapi.documents;

import org.jspecify.annotations.NullMarked;
