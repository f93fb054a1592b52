package io.kumki.restapi;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A member's pooler. It has only totals, because anyone may read it.
 *
 * @param ports {@code primary}, and {@code standby} if that is configured
 * @param hbaProblem the one of the problems that is about rules which PgBouncer can't check
 * @param namedStatements whether named prepared statements outlast a transaction
 */
public record PoolerStatus(
        SortedMap<String, Port> ports,
        List<String> problems,
        Optional<String> hbaProblem,
        Optional<Boolean> namedStatements,
        Applications applications) {

    public PoolerStatus {
        ports = Collections.unmodifiableSortedMap(new TreeMap<>(ports));
        problems = List.copyOf(problems);
    }

    /**
     * What applications did in the last hours.
     *
     * @param used whether one had connections in this member's pooler, with transaction pooling
     * @param misfits what this member's server logged about sessions that have lost their state
     */
    public record Applications(boolean used, List<String> misfits) {
        public Applications {
            misfits = List.copyOf(misfits);
        }
    }

    public enum State {
        RUNNING,
        HELD,
        DOWN
    }

    /**
     * @param target the member that it leads to
     */
    public record Port(int number, State state, Optional<String> target, Counts counts) {}

    /**
     * @param pools pairs of database and role that have a connection
     * @param clients including those that are waiting
     */
    public record Counts(
            long pools, long clients, long waiting, long servers, long longestWaitMillis) {
        public static final Counts NONE = new Counts(0, 0, 0, 0, 0);
    }

    public Map<String, Object> toDocument() {
        Map<String, Object> document = new LinkedHashMap<>();
        ports.forEach((name, port) -> {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("port", port.number());
            fields.put("state", port.state().name().toLowerCase(Locale.ROOT));
            port.target().ifPresent(member -> fields.put("target", member));
            fields.put("pools", port.counts().pools());
            fields.put("clients", port.counts().clients());
            fields.put("waiting", port.counts().waiting());
            fields.put("servers", port.counts().servers());
            fields.put("longest_wait_ms", port.counts().longestWaitMillis());
            document.put(name, fields);
        });
        namedStatements.ifPresent(work -> document.put("named_statements", work));
        if (!problems.isEmpty()) {
            document.put("problems", problems);
        }
        hbaProblem.ifPresent(problem -> document.put("hba_problem", problem));
        document.put("used", applications.used());
        if (!applications.misfits().isEmpty()) {
            document.put("misfits", applications.misfits());
        }
        return document;
    }
}
