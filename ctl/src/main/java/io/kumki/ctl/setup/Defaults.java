package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The addresses and time limits in the clients' files.
 *
 * @param overrides the values that differ from the standard ones, by their keys in {@code
 *     cluster.yml}
 */
public record Defaults(SortedMap<Defaults.Choice, String> overrides) {

    static final String LOOPBACK = "127.0.0.1";
    static final String ALL_ADDRESSES = "*";

    public static final Defaults STANDARD = new Defaults(new TreeMap<>());

    /**
     * A value that the operator may override. The constants are the keys in {@code cluster.yml}.
     */
    public enum Choice {
        /** Where HAProxy's ports 5000 and 5001 listen without {@code haproxy_address}. */
        direct_address,
        /** The same for port 5002. */
        pooler_address,
        // the time limits of these connection strings
        POOLER_URL,
        POOLER_JDBC_URL,
        DIRECT_URL,
        DIRECT_JDBC_URL;

        static final List<String> KEYS = Stream.of(values()).map(Choice::name).toList();

        private String standard() {
            return switch (this) {
                case direct_address, pooler_address -> LOOPBACK;
                case POOLER_URL, DIRECT_URL, POOLER_JDBC_URL, DIRECT_JDBC_URL ->
                        of(TimeLimits.FOR_LONG_WORK);
            };
        }

        /** The form of the limits that this connection string takes. */
        String of(TimeLimits limits) {
            return name().contains("JDBC") ? limits.jdbc() : limits.libpq();
        }

        private void check(String value) {
            switch (this) {
                case direct_address, pooler_address ->
                        require(value, "\\p{Graph}+", "an address, or '*' for all");
                case POOLER_URL, POOLER_JDBC_URL, DIRECT_URL, DIRECT_JDBC_URL ->
                        require(
                                value,
                                "\\w+=\\w+(&\\w+=\\w+)*",
                                "time limits such as " + of(TimeLimits.SHORT));
            }
        }

        private void require(String value, String pattern, String allowed) {
            if (!value.matches(pattern)) {
                throw new CtlException(
                        "overrides.%s is %s, but must be %s"
                                .formatted(this, Syntax.shown(value), allowed));
            }
        }
    }

    public Defaults {
        overrides = Collections.unmodifiableSortedMap(new TreeMap<>(overrides));
        overrides.forEach(Choice::check);
    }

    /** A client name is usually that of a load balancer, which other machines must reach. */
    public static Defaults ofNewCluster(Clients clients) {
        return clients.names().isEmpty() || clients.haproxy().isPresent()
                ? STANDARD
                : STANDARD.with(Map.of(Choice.direct_address, ALL_ADDRESSES));
    }

    /** Sets these values, and keeps only the overrides that differ from the standard. */
    Defaults with(Map<Choice, String> values) {
        SortedMap<Choice, String> different = new TreeMap<>(overrides);
        different.putAll(values);
        different.entrySet().removeIf(one -> one.getValue().equals(one.getKey().standard()));
        return new Defaults(different);
    }

    String get(Choice choice) {
        return overrides.getOrDefault(choice, choice.standard());
    }
}
