/** Takes, lists and checks backups. */
@NullMarked
package io.kumki.ctl.backup;

import org.jspecify.annotations.NullMarked;
