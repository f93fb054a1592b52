/** Makes Kubernetes' Services follow the primary and the standbys. */
@NullMarked
package io.kumki.agent.features.kubernetes;

import org.jspecify.annotations.NullMarked;
