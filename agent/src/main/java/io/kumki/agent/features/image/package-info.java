/** The container image: the variables of other PostgreSQL images, and one server without etcd. */
@NullMarked
package io.kumki.agent.features.image;

import org.jspecify.annotations.NullMarked;
