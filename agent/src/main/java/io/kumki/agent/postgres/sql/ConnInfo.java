package io.kumki.agent.postgres.sql;

import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.common.net.Keepalive;
import io.kumki.dcs.cluster.LenientValues;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A connection string of libpq: pairs {@code key=value} in order.
 *
 * @param values may hold a password, so {@link #toString} hides it
 */
public record ConnInfo(Map<String, String> values) {

    /** Keys with the first major version that supports them. All versions accept the other keys. */
    private static final Map<String, Integer> SINCE =
            Map.of(
                    "target_session_attrs", 10,
                    "gssencmode", 12,
                    "channel_binding", 13,
                    "sslpassword", 13,
                    "sslcrldir", 14,
                    "sslnegotiation", 17);

    public static final ConnInfo EMPTY = new ConnInfo(Map.of());

    public ConnInfo {
        values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
    }

    /** Host, port, user and TLS options; the password is not part of it: use a pass file. */
    public static ConnInfo to(String host, int port, String database, Credentials credentials) {
        ConnInfo info =
                EMPTY.with("host", host)
                        .with("port", Integer.toString(port))
                        .with("dbname", database);
        if (credentials.username().isPresent()) {
            info = info.with("user", credentials.username().get());
        }
        for (Map.Entry<String, String> option : credentials.options().entrySet()) {
            info = info.with(option.getKey(), option.getValue());
        }
        return info;
    }

    public ConnInfo with(String key, String value) {
        Map<String, String> changed = new LinkedHashMap<>(values);
        changed.put(key, value);
        return new ConnInfo(changed);
    }

    /** A copy with {@code value}, unless the key is there already. */
    public ConnInfo withDefault(String key, String value) {
        return values.containsKey(key) ? this : with(key, value);
    }

    /** A copy with those of the options that it doesn't have. */
    public ConnInfo withDefaults(Map<String, String> options) {
        Map<String, String> changed = new LinkedHashMap<>(values);
        options.forEach(changed::putIfAbsent);
        return new ConnInfo(changed);
    }

    /**
     * For a client that mainly receives: its connection ends when the server's machine dies.
     *
     * @param timeout the user's {@code wal_sender_timeout} or {@code wal_receiver_timeout}. If it
     *     allows a longer silence, the connection does too
     */
    public ConnInfo forDownloads(@Nullable String timeout) {
        Duration own =
                Optional.ofNullable(timeout)
                        .map(text -> text.matches("[0-9]+") ? text + "ms" : text)
                        .flatMap(LenientValues::seconds)
                        .orElse(Duration.ZERO);
        return withDefaults(Keepalive.atLeast(own).libpqForDownloads());
    }

    /**
     * Selects the primary among several hosts. Until PostgreSQL 13 libpq can only ask for one whose
     * transactions begin read-write, which a primary may be configured not to do.
     */
    public ConnInfo toPrimary(int major) {
        return with("target_session_attrs", major >= 14 ? "primary" : "read-write");
    }

    public ConnInfo without(String key) {
        Map<String, String> changed = new LinkedHashMap<>(values);
        changed.remove(key);
        return new ConnInfo(changed);
    }

    /** Without the keys that libpq of that major version doesn't support. */
    public ConnInfo forMajor(int major) {
        Map<String, String> known = new LinkedHashMap<>(values);
        known.keySet().removeIf(key -> SINCE.getOrDefault(key, 0) > major);
        return new ConnInfo(known);
    }

    public Optional<String> get(String key) {
        return Optional.ofNullable(values.get(key));
    }

    /** The hosts, without a name that is only repeated for each of its addresses. */
    public Optional<String> host() {
        return get("host")
                .map(hosts ->
                        Stream.of(hosts.split(",", -1))
                                .distinct()
                                .collect(Collectors.joining(",")));
    }

    /** The text for libpq; blanks, quotes and backslashes in values are escaped by a backslash. */
    public String text() {
        StringBuilder text = new StringBuilder();
        values.forEach((key, value) ->
                text.append(text.isEmpty() ? "" : " ")
                        .append(key)
                        .append('=')
                        .append(quoted(value)));
        return text.toString();
    }

    private static String quoted(String value) {
        return value.isEmpty()
                ? "''"
                : value.replace("\\", "\\\\").replace("'", "\\'").replace(" ", "\\ ");
    }

    /**
     * Reads libpq's text form: pairs with or without quotes, escapes by backslash.
     *
     * @throws IllegalArgumentException if it has another form; the message doesn't repeat the text,
     *     as it may hold a password
     */
    public static ConnInfo parse(String text) {
        return new ConnInfoParser(text).parse();
    }

    @Override
    public String toString() {
        Map<String, String> shown = new LinkedHashMap<>(values);
        shown.replaceAll((key, value) -> key.endsWith("password") ? "***" : value);
        return "ConnInfo[" + new ConnInfo(shown).text() + "]";
    }

    /**
     * A connection string that the agent didn't write may have any form. It then counts as unknown.
     */
    public static ConnInfo lenient(String text) {
        try {
            return ConnInfo.parse(text);
        } catch (IllegalArgumentException e) {
            return ConnInfo.EMPTY;
        }
    }
}
