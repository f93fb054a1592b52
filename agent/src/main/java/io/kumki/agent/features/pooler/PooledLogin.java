package io.kumki.agent.features.pooler;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * What recent logins through this member's pooler have shown. All parts are empty before the first
 * login has ended.
 *
 * @param lastWorked when a login last reached the primary, on this member's clock
 * @param failure why the newest login failed. It may name roles and addresses, so it isn't for
 *     readers without a password
 * @param clients those that were connected at that last login
 */
public record PooledLogin(
        Optional<Instant> lastWorked, Optional<String> failure, Set<Client> clients) {

    /**
     * PostgreSQL itself sees only the pooler's address.
     *
     * @param address empty for a unix socket
     */
    public record Client(String database, String role, String address) {}

    static final PooledLogin NONE = new PooledLogin(Optional.empty(), Optional.empty(), Set.of());
}
