/** Requests a restore and shows its progress. The agents carry it out. */
@NullMarked
package io.kumki.ctl.restore;

import org.jspecify.annotations.NullMarked;
