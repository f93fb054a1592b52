/** Makes a distributed transaction commit in all Citus groups, or in none. */
@NullMarked
package io.kumki.agent.features.citus.commits;

import org.jspecify.annotations.NullMarked;
