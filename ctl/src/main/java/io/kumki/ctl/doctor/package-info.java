/**
 * The checks of {@code doctor} and {@code rehearse}: facts are gathered first, then judged by pure
 * functions.
 */
@NullMarked
package io.kumki.ctl.doctor;

import org.jspecify.annotations.NullMarked;
