/** What happened and why: changes of leader, decisions and events. */
@NullMarked
package io.kumki.ctl.explain;

import org.jspecify.annotations.NullMarked;
