/** The checks behind {@code kumkictl doctor}, the dashboard and the health metrics. */
@NullMarked
package io.kumki.dcs.health;

import org.jspecify.annotations.NullMarked;
