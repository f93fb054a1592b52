/** {@code kumkictl install}: checks a machine, and turns its bundle into files and services. */
@NullMarked
package io.kumki.ctl.install;

import org.jspecify.annotations.NullMarked;
