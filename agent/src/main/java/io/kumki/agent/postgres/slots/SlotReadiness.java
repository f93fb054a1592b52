package io.kumki.agent.postgres.slots;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.Upstream;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether a logical slot on this standby could be used after a promotion.
 *
 * <p>The slot needs catalog rows that the primary may already have vacuumed away. Once the
 * primary's physical slot for this server has a {@code catalog_xmin}, that of the primary's logical
 * slot is recorded. The logical slot protected the rows until then. From then on the physical slot
 * does, because it follows this standby's oldest slot. When the local slot has passed both values,
 * all rows that it needs are safe. Decoding must also be able to start exactly at the slot's
 * position. That requires the decoding snapshot on this server's disk, or some commits would be
 * skipped.
 *
 * <p>Every loop iteration checks this, also for slots that were ready. The check starts over if a
 * slot loses its protection, the local server restarts, or another primary leads. While there is no
 * leader, or the primary doesn't answer, the last result stays, because an election needs it.
 */
public final class SlotReadiness {

    private static final Logger LOG = LoggerFactory.getLogger(SlotReadiness.class);

    private static final Duration LIMIT = Duration.ofSeconds(5);

    private static final String ASK =
            "SELECT catalog_xmin::text FROM pg_replication_slots WHERE slot_name = ?";

    private static final String BEGINS =
            "SELECT (pg_stat_file('pg_logical/snapshots/' || "
                    + SlotCopier.SNAPSHOT_FILE
                    + ", true)).size IS NOT NULL"
                    + " FROM pg_replication_slots WHERE slot_name = ?";

    private final ServerSetup installation;
    private final SortedMap<String, Integer> remembered = new TreeMap<>();
    private @Nullable ProcessIdentity server;
    private @Nullable Holder holder;
    private boolean feedbackBlamed;
    private volatile SortedMap<String, Boolean> ready = new TreeMap<>();

    /** Where catalog rows are held back for this server, and by which slot. */
    private record Holder(Upstream primary, String slot) {}

    SlotReadiness(ServerSetup installation) {
        this.installation = installation;
    }

    /** For each logical slot of this standby, whether it would survive a promotion without loss. */
    public SortedMap<String, Boolean> ready() {
        return ready;
    }

    /** Not a standby with logical slots any more. One caller at a time, as below. */
    public void forget() {
        remembered.clear();
        ready = new TreeMap<>();
    }

    /**
     * Checks the given slots, at least one, and forgets all others. Blocks for a few seconds at
     * most.
     */
    void verify(ProcessIdentity current, List<SlotChange.Verify> slots, Connection local)
            throws SQLException {
        SlotChange.Verify any =
                slots.getFirst(); // all come from one loop iteration, so they have the same primary
        Holder now =
                any.primary().map(primary -> new Holder(primary, any.physical())).orElse(holder);
        if (!current.equals(server) || now == null || !now.equals(holder)) {
            forget();
        }
        server = current;
        holder = now;
        keep(slots.stream().map(SlotChange.Verify::name).toList());
        if (any.primary().isEmpty() || now == null) {
            return;
        }
        SortedMap<String, Boolean> found = new TreeMap<>();
        try (Connection primary =
                PgConnections.open(SlotCopier.target(installation, now.primary()), LIMIT)) {
            OptionalInt physical = ask(primary, now.slot());
            if (physical.isEmpty()) {
                remembered.clear();
                blameFeedback(local);
                ready.keySet().forEach(name -> found.put(name, false));
            }
            for (String name : physical.isPresent() ? ready.keySet() : Set.<String>of()) {
                OptionalInt logical = ask(primary, name);
                if (logical.isPresent()) {
                    remembered.putIfAbsent(name, logical.getAsInt());
                }
                found.put(name, safe(local, name, physical.getAsInt()));
            }
        }
        found.forEach(this::report);
        ready = Collections.unmodifiableSortedMap(found);
    }

    private void keep(Collection<String> names) {
        SortedMap<String, Boolean> kept = new TreeMap<>(ready);
        kept.keySet().retainAll(names);
        remembered.keySet().retainAll(names);
        names.forEach(name -> kept.putIfAbsent(name, false));
        ready = Collections.unmodifiableSortedMap(kept);
    }

    private boolean safe(Connection local, String name, int physical) throws SQLException {
        OptionalInt own = ask(local, name);
        Integer first = remembered.get(name);
        return first != null
                && own.isPresent()
                && notAfter(first, own.getAsInt())
                && notAfter(physical, own.getAsInt())
                && begins(local, name);
    }

    private void report(String name, boolean now) {
        boolean before = ready.getOrDefault(name, false);
        if (now && !before) {
            LOG.atInfo()
                    .addKeyValue("slot", name)
                    .log("logical slot is safe to use after a promotion");
        } else if (before && !now) {
            LOG.atWarn()
                    .addKeyValue("slot", name)
                    .log("logical slot is no longer safe to use after a promotion");
        }
    }

    private void blameFeedback(Connection local) throws SQLException {
        boolean feedback = Sql.value(local, "SHOW hot_standby_feedback").equals(Optional.of("on"));
        if (!feedback && !feedbackBlamed) {
            LOG.atError()
                    .log(
                            "logical slots can't become safe for a promotion: hot_standby_feedback is off; switch it on");
        }
        feedbackBlamed = !feedback;
    }

    private static boolean begins(Connection local, String name) throws SQLException {
        return Sql.rows(local, row -> row.getBoolean(1), BEGINS, name).contains(true);
    }

    /** Transaction IDs wrap around at 2^32. */
    static boolean notAfter(int one, int other) {
        return one - other <= 0;
    }

    private static OptionalInt ask(Connection connection, String name) throws SQLException {
        return Sql.value(connection, ASK, name).stream()
                .mapToInt(Integer::parseUnsignedInt)
                .findFirst();
    }
}
