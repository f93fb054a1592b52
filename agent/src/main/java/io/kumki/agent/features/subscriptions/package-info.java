/** Keeps the cluster's own subscriptions from skipping rows when the leader changes. */
@NullMarked
package io.kumki.agent.features.subscriptions;

import org.jspecify.annotations.NullMarked;
