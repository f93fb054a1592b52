/** The operator's directory of {@code kumkictl init}: description, secrets and bundles. */
@NullMarked
package io.kumki.ctl.setup;

import org.jspecify.annotations.NullMarked;
