package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.ChangedDefault;
import io.kumki.dcs.cluster.Edition;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A cluster's edition, and the values in which the operator's directory differs from it.
 *
 * @param overrides by their keys in {@code cluster.yml}. Bundles don't have them
 */
public record Defaults(Edition edition, SortedMap<Defaults.Choice, String> overrides) {

    static final String LOOPBACK = "127.0.0.1";
    static final String ALL_ADDRESSES = "*";

    /** A value that depends on the edition. The constants are the keys in {@code cluster.yml}. */
    public enum Choice {
        /** Where HAProxy's ports 5000 and 5001 listen without {@code haproxy_address}. */
        direct_address,
        /** The same for port 5002. */
        pooler_address,
        /** How {@code storage.conf} has its values: {@code literal} or {@code quoted}. */
        storage_values,
        // the time limits of these connection strings
        POOLER_URL,
        POOLER_JDBC_URL,
        DIRECT_URL,
        DIRECT_JDBC_URL;

        static final List<String> KEYS = Stream.of(values()).map(Choice::name).toList();

        private String in(Edition edition) {
            return switch (this) {
                case direct_address ->
                        edition.has(ChangedDefault.LOCAL_HAPROXY) ? LOOPBACK : ALL_ADDRESSES;
                case pooler_address -> LOOPBACK;
                case storage_values ->
                        edition.has(ChangedDefault.QUOTES_IN_STORAGE_FILE) ? "quoted" : "literal";
                case POOLER_URL, DIRECT_URL -> TimeLimits.of(edition).libpq();
                case POOLER_JDBC_URL, DIRECT_JDBC_URL -> TimeLimits.of(edition).jdbc();
            };
        }

        private void check(String value) {
            switch (this) {
                case direct_address, pooler_address ->
                        require(value, "\\p{Graph}+", "an address, or '*' for all");
                case storage_values -> require(value, "literal|quoted", "literal or quoted");
                case POOLER_URL, POOLER_JDBC_URL, DIRECT_URL, DIRECT_JDBC_URL ->
                        require(
                                value,
                                "\\w+=\\w+(&\\w+=\\w+)*",
                                "time limits such as " + in(Edition.V0_5));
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

    public Defaults(Edition edition) {
        this(edition, new TreeMap<>());
    }

    /** A client name is usually that of a load balancer, which other machines must reach. */
    public static Defaults ofNewCluster(Edition edition, Clients clients) {
        Defaults plain = new Defaults(edition);
        return clients.names().isEmpty() || clients.haproxy().isPresent()
                ? plain
                : plain.keeping(Map.of(Choice.direct_address, ALL_ADDRESSES));
    }

    /**
     * @param name of the option or key, for the error
     */
    public static Edition edition(String name, String value) {
        return Edition.parse(value)
                .orElseThrow(() ->
                        new CtlException(
                                "%s is %s, but must be one of %s. A later edition needs a newer Kumki"
                                        .formatted(
                                                name,
                                                Syntax.shown(value),
                                                String.join(", ", Edition.names()))));
    }

    /** Records those of the values that differ from the edition's. */
    Defaults keeping(Map<Choice, String> values) {
        SortedMap<Choice, String> different = new TreeMap<>(values);
        different.entrySet().removeIf(one -> one.getValue().equals(one.getKey().in(edition)));
        return new Defaults(edition, different);
    }

    String get(Choice choice) {
        return overrides.getOrDefault(choice, choice.in(edition));
    }

    boolean hasLiteralStorage() {
        return get(Choice.storage_values).equals("literal");
    }
}
