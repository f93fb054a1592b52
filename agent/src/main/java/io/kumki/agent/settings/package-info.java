/** The configuration in force: the local one, under the dynamic one from etcd. */
@NullMarked
package io.kumki.agent.settings;

import org.jspecify.annotations.NullMarked;
