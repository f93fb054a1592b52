/** Records in etcd why the leader changed, for {@code kumkictl why}. */
@NullMarked
package io.kumki.agent.features.changes;

import org.jspecify.annotations.NullMarked;
