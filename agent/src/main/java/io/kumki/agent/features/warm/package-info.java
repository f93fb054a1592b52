/** Gives a new primary what WAL doesn't carry: warm caches, and autovacuum's counters. */
@NullMarked
package io.kumki.agent.features.warm;

import org.jspecify.annotations.NullMarked;
