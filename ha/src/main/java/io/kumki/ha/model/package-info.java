/** What a member knows, and what it can do: the records that all rules share. */
@NullMarked
package io.kumki.ha.model;

import org.jspecify.annotations.NullMarked;
