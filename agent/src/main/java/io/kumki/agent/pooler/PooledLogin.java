package io.kumki.agent.pooler;

import java.time.Instant;
import java.util.Optional;

/**
 * What recent logins through this member's pooler have shown. Both parts are empty before the first
 * login has ended.
 *
 * @param lastWorked when a login last reached the primary, on this member's clock
 * @param failure why the newest login failed. It may name roles and addresses, so it isn't for
 *     readers without a password
 */
public record PooledLogin(Optional<Instant> lastWorked, Optional<String> failure) {

    static final PooledLogin NONE = new PooledLogin(Optional.empty(), Optional.empty());
}
