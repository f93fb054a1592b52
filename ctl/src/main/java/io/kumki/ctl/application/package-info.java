/** The role, the database and the access rules of one more application. */
@NullMarked
package io.kumki.ctl.application;

import org.jspecify.annotations.NullMarked;
