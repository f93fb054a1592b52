package io.kumki.agent.config.reader;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.config.HostPort;
import io.kumki.config.Section;
import io.kumki.config.schema.Key;
import io.kumki.config.schema.PoolerKey;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads the {@code pgbouncer} section. */
final class PoolerReader {

    /** Debian installs it outside the {@code PATH} of ordinary users. */
    private static final Path DEBIAN = Path.of("/usr/sbin/pgbouncer");

    private static final Pattern MANAGED =
            Pattern.compile(
                    "(auth|unix_socket)_.*|listen_(addr|port)|(admin|stats)_users|(pid|log|conf)file|user|so_reuseport");

    private static final List<String> OWN_KEYS =
            List.of(PoolerSettings.MODE, PoolerSettings.MAX_CLIENTS, PoolerSettings.POOL_SIZE);

    private PoolerReader() {}

    /** Empty unless {@code pgbouncer.enabled} is true. */
    static Optional<PoolerSettings> of(Section root, List<String> warnings) {
        Section section = PoolerKey.SECTION.section(root);
        if (!PoolerKey.ENABLED.flag(section)) {
            return Optional.empty();
        }
        Optional<String> mode =
                PoolerKey.POOL_MODE.text(section).map(name -> name.toLowerCase(Locale.ROOT));
        int holdTimeout = PoolerKey.HOLD_TIMEOUT.integerOrDefault(section);
        boolean sessions = mode.orElse(PoolerSettings.SESSION).equals(PoolerSettings.SESSION);
        int hold = sessions ? 0 : holdTimeout;
        int drain = PoolerKey.DRAIN_TIMEOUT.integerOrDefault(section);
        if (hold > 0 && hold <= drain) {
            warnings.add(
                    "pgbouncer.hold_timeout = %s: a hold may end before the primary stops; set it above drain_timeout (%s)"
                            .formatted(hold, drain));
        }
        SortedMap<String, String> parameters = new TreeMap<>();
        for (Key size : List.of(PoolerKey.MAX_CLIENT_CONN, PoolerKey.DEFAULT_POOL_SIZE)) {
            size.integer(section)
                    .ifPresent(
                            value -> parameters.put(size.setting().name(), String.valueOf(value)));
        }
        PoolerKey.PARAMETERS
                .textMap(section)
                .forEach((name, value) -> {
                    Optional<String> refusal =
                            OWN_KEYS.contains(name)
                                    ? Optional.of("set pgbouncer." + name + " instead")
                                    : refusal(name, value, hold);
                    refusal.ifPresentOrElse(
                            why ->
                                    warnings.add(
                                            "pgbouncer.parameters." + name + " is ignored: " + why),
                            () -> parameters.put(name, value));
                });
        PoolerSettings settings =
                new PoolerSettings(
                        PoolerKey.PROGRAM
                                .text(section)
                                .orElseGet(() ->
                                        Files.isExecutable(DEBIAN)
                                                ? DEBIAN.toString()
                                                : "pgbouncer"),
                        HostPort.parse(PoolerKey.LISTEN.textOrDefault(section)).orElseThrow(),
                        PoolerKey.STANDBY_LISTEN.text(section).flatMap(HostPort::parse),
                        PoolerKey.SIDECAR.text(section),
                        Duration.ofSeconds(drain),
                        Duration.ofSeconds(holdTimeout),
                        PoolerKey.AUTH_PASSWORD.text(section),
                        parameters);
        return Optional.of(mode.map(settings::inMode).orElse(settings));
    }

    private static Optional<String> refusal(String name, String value, int holdSeconds) {
        if (!name.matches("[a-z0-9_]+") || value.chars().anyMatch(Character::isISOControl)) {
            return Optional.of("write the name in lower case, and the value on one line");
        }
        if (MANAGED.matcher(name).matches()) {
            return Optional.of("the agent manages this setting");
        }
        // these also run during a hold
        if (name.matches("(query|query_wait|client_login)_timeout")
                && value.matches("\\d+(\\.\\d+)?")) {
            double seconds = Double.parseDouble(value);
            if (seconds > 0 && seconds <= holdSeconds) {
                return Optional.of(
                        "%s would disconnect held clients; set it above hold_timeout (%s)"
                                .formatted(value, holdSeconds));
            }
        }
        return Optional.empty();
    }
}
