/** The dumps of a cluster, through its members' REST APIs. */
@NullMarked
package io.kumki.ctl.dump;

import org.jspecify.annotations.NullMarked;
