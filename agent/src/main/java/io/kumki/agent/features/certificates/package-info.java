/** Watches the certificates in use: their expiry, and their renewal. */
@NullMarked
package io.kumki.agent.features.certificates;

import org.jspecify.annotations.NullMarked;
