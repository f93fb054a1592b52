/** Requests and answers: what all routes share. */
@NullMarked
package io.kumki.restapi.http;

import org.jspecify.annotations.NullMarked;
