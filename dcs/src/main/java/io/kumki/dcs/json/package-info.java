/** The JSON in etcd: how the cluster's records are written, read and merged. */
@NullMarked
package io.kumki.dcs.json;

import org.jspecify.annotations.NullMarked;
