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

    private PoolerReader() {}

    /** Empty unless {@code pgbouncer.enabled} is true. */
    static Optional<PoolerSettings> of(Section root, List<String> warnings) {
        Section section = PoolerKey.SECTION.section(root);
        if (!PoolerKey.ENABLED.flag(section)) {
            return Optional.empty();
        }
        String mode = PoolerKey.POOL_MODE.textOrDefault(section).toLowerCase(Locale.ROOT);
        // one idle session would block the pause
        int hold = mode.equals("session") ? 0 : PoolerKey.HOLD_TIMEOUT.integerOrDefault(section);
        int drain = PoolerKey.DRAIN_TIMEOUT.integerOrDefault(section);
        if (hold > 0 && hold <= drain) {
            warnings.add(
                    "pgbouncer.hold_timeout = %s: a hold may end before the primary stops; set it above drain_timeout (%s)"
                            .formatted(hold, drain));
        }
        SortedMap<String, String> parameters = new TreeMap<>();
        parameters.put("pool_mode", mode);
        for (Key size : List.of(PoolerKey.MAX_CLIENT_CONN, PoolerKey.DEFAULT_POOL_SIZE)) {
            parameters.put(size.setting().name(), String.valueOf(size.integerOrDefault(section)));
        }
        PoolerKey.PARAMETERS
                .textMap(section)
                .forEach((name, value) -> {
                    Optional<String> refusal =
                            parameters.containsKey(name)
                                    ? Optional.of("set pgbouncer." + name + " instead")
                                    : refusal(name, value, hold);
                    refusal.ifPresentOrElse(
                            why ->
                                    warnings.add(
                                            "pgbouncer.parameters." + name + " is ignored: " + why),
                            () -> parameters.put(name, value));
                });
        return Optional.of(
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
                        Duration.ofSeconds(hold),
                        PoolerKey.AUTH_PASSWORD.text(section),
                        parameters));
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
