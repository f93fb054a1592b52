/** The checks behind {@code kumkictl doctor}, the dashboard and the health metrics. */
@NullMarked
package io.kumki.health;

import org.jspecify.annotations.NullMarked;
