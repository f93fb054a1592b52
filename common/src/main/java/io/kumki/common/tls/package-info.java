/** Keys and certificates in PEM files, for all TLS connections. */
@NullMarked
package io.kumki.common.tls;

import org.jspecify.annotations.NullMarked;
