package io.kumki.agent.postgres.rejoin;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.common.sql.SessionSettings;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server that is compared with or copied from, and how to reach it. */
public final class Source {
    private static final Logger LOG = LoggerFactory.getLogger(Source.class);

    /** The limit of all the agent's queries. A server that misses it counts as unreachable. */
    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(2);

    /** Writes all of shared buffers at worst. */
    private static final Duration CHECKPOINT_LIMIT = Duration.ofMinutes(5);

    /**
     * The query for the sizes looks at each file of the server. Meanwhile, the clone can't be
     * cancelled.
     */
    private static final Duration SIZES_LIMIT = Duration.ofSeconds(20);

    private static final String SIZES =
            "SELECT pg_catalog.pg_tablespace_location(oid), pg_catalog.pg_tablespace_size(oid)"
                    + " FROM pg_catalog.pg_tablespace";

    private static final String OPEN_ALL =
            """
            SET jit = off;
            WITH RECURSIVE files(path, isdir) AS (
                SELECT name, (pg_stat_file(name, true)).isdir FROM pg_ls_dir('.', true, false) name
                UNION ALL
                SELECT path || '/' || name, (pg_stat_file(path || '/' || name, true)).isdir
                FROM (SELECT path, pg_ls_dir(path, true, false) AS name FROM files WHERE isdir) entries)
            SELECT count(pg_read_binary_file(path, 0, 0, true)) FROM files WHERE NOT isdir
            """;

    /** SQLSTATE {@code insufficient_privilege}, and class 28: not let in. */
    private static final String NOT_ALLOWED = "42501";

    private static final String NOT_LET_IN = "28";

    /** Class 53, such as too many connections: it may last, and streaming needs none of them. */
    private static final String NO_RESOURCES = "53";

    /** SQLSTATE {@code duplicate_object}. */
    private static final String DUPLICATE = "42710";

    private final PostgresConfig config;
    private final Upstream upstream;

    public Source(PostgresConfig config, Upstream upstream) {
        this.config = config;
        this.upstream = upstream;
    }

    /**
     * The primary among the hosts of a remote, so that all queries and pg_rewind's own search end
     * at one server; the source itself if it has one host or if none of them says that it is one.
     */
    public static Source ofPrimary(PostgresConfig config, Upstream upstream) {
        for (String host : upstream.host().split(",", -1)) {
            Upstream one =
                    new Upstream(
                            upstream.member(),
                            host.strip(),
                            upstream.port(),
                            upstream.database(),
                            upstream.slot());
            Source source = new Source(config, one);
            if (one.host().equals(upstream.host()) || source.notPrimary().isEmpty()) {
                return source;
            }
        }
        return new Source(config, upstream);
    }

    /**
     * Asked over the replication protocol.
     *
     * @param history of {@code timeline}; empty if there is none, or nothing to compare it with
     */
    public record Identity(String systemIdentifier, int timeline, List<Entry> history) {}

    /**
     * Makes sure that a primary answers there; a standby's WAL says nothing about where the cluster
     * goes.
     *
     * @return what is wrong; empty if it is a primary
     */
    public Optional<String> notPrimary() {
        try {
            return recovers() ? Optional.of(upstream + " is in recovery") : Optional.empty();
        } catch (SQLException e) {
            // a member's key said that it is one; the remote's hosts can only be asked
            return refused(e) && upstream.member().isPresent()
                    ? Optional.empty()
                    : Optional.of(upstream + " doesn't answer as a primary: " + e.getMessage());
        }
    }

    /** Whether a standby answers there; false if the rewind role can't ask. */
    public boolean inRecovery() {
        try {
            return recovers();
        } catch (SQLException e) {
            LOG.atDebug().addKeyValue("error", e.getMessage()).log("can't read the source's role");
            return false;
        }
    }

    private boolean recovers() throws SQLException {
        try (Connection connection = connect()) {
            return Sql.exists(connection, "SELECT WHERE pg_is_in_recovery()");
        }
    }

    /** Whether a server answered that the role may not do that, or isn't let in. */
    public static boolean refused(SQLException e) {
        return forbidden(e) || String.valueOf(e.getSQLState()).startsWith(NO_RESOURCES);
    }

    /** As {@link #refused}, for a reason that waiting doesn't remove. */
    private static boolean forbidden(SQLException e) {
        String state = String.valueOf(e.getSQLState());
        return state.equals(NOT_ALLOWED) || state.startsWith(NOT_LET_IN);
    }

    /**
     * @param ownTimeline the history is read only if the source's timeline is newer
     * @throws SQLException if it doesn't answer
     */
    public Identity identify(int ownTimeline) throws SQLException {
        try (Connection connection =
                PgConnections.openReplication(
                        target(config.replication(), "rewind"), STATEMENT_LIMIT)) {
            return identify(connection, ownTimeline);
        }
    }

    public boolean hasChecksums() throws SQLException {
        try (Connection connection = connect()) {
            return Sql.exists(connection, "SELECT WHERE current_setting('data_checksums') = 'on'");
        }
    }

    public int major() throws SQLException {
        try (Connection connection =
                PgConnections.openReplication(
                        target(config.replication(), "clone"), STATEMENT_LIMIT)) {
            return connection.getMetaData().getDatabaseMajorVersion();
        }
    }

    private static Identity identify(Connection connection, int ownTimeline) throws SQLException {
        List<Optional<String>> row = Sql.textRows(connection, "IDENTIFY_SYSTEM").getFirst();
        String system = row.get(0).orElseThrow(() -> new SQLException("no system identifier"));
        int timeline = Integer.parseInt(row.get(1).orElse("0"));
        if (timeline < ownTimeline || timeline == 1) {
            return new Identity(system, timeline, List.of());
        }
        String content =
                Sql.textRows(connection, "TIMELINE_HISTORY " + timeline)
                        .getFirst()
                        .get(1)
                        .orElse("");
        try {
            return new Identity(system, timeline, HistoryFile.parse(content));
        } catch (IllegalArgumentException e) {
            throw new SQLException("history of timeline " + timeline + ": " + e.getMessage(), e);
        }
    }

    /**
     * Makes sure that the control file there has the timeline that is written. A promotion returns
     * before its checkpoint, and pg_rewind compares control files: before that it finds nothing to
     * do. A leader publishes the checkpoint in its member key. For a remote, or an adopted key, the
     * server must be queried. The superuser may request the checkpoint.
     *
     * @return why to wait; empty if it is done, or if this role can never find that out
     */
    public Optional<String> checkpointDue() {
        try {
            int timeline = identify(Integer.MAX_VALUE).timeline();
            if (timeline == checkpointedTimeline()) {
                return Optional.empty();
            }
            if (config.rewindRole().equals(config.superuser())) {
                try (Connection connection =
                        PgConnections.open(
                                target(config.rewindRole(), "rewind"), CHECKPOINT_LIMIT)) {
                    Sql.execute(connection, "CHECKPOINT");
                }
            }
            return timeline == checkpointedTimeline()
                    ? Optional.empty()
                    : Optional.of(
                            upstream + " has completed no checkpoint on timeline " + timeline);
        } catch (SQLException e) {
            if (forbidden(e)) {
                return Optional.empty(); // pg_rewind does without, or fails with the cause
            }
            return Optional.of(
                    "whether "
                            + upstream
                            + " has completed a checkpoint on its timeline isn't known: "
                            + e.getMessage());
        }
    }

    /**
     * Makes the server write one WAL record. A rewound standby must replay up to the source's
     * insert position. At the start of a page, that position is past the last record, so an idle
     * source would keep the standby waiting.
     */
    public void writeRecord() {
        try (Connection connection = connect()) {
            Sql.execute(connection, "SELECT pg_catalog.txid_current()");
        } catch (SQLException e) {
            LOG.atInfo()
                    .addKeyValue("error", e.getMessage())
                    .log("the rewound standby may have to wait for the primary's next write");
        }
    }

    private int checkpointedTimeline() throws SQLException {
        try (Connection connection = connect()) {
            return Sql.value(
                            connection,
                            "SELECT timeline_id FROM pg_catalog.pg_control_checkpoint()")
                    .map(Integer::parseInt)
                    .orElse(0);
        }
    }

    /**
     * Bytes of a WAL segment there, by a function that the rewind role may call.
     *
     * @return as hexadecimal digits; empty if the file isn't there any more
     */
    public Optional<String> wal(String segment, long offset, int length) throws SQLException {
        try (Connection connection = connect()) {
            return Sql.value(
                    connection,
                    "SELECT encode(pg_read_binary_file(?, ?, ?, true), 'hex')",
                    "pg_wal/" + segment,
                    offset,
                    length);
        }
    }

    /** Whether the server can open all files that pg_rewind may ask for; false if unknown. */
    public boolean readsAllItsFiles() {
        try (Connection connection =
                PgConnections.openPatiently(target(config.rewindRole(), "rewind"), SIZES_LIMIT)) {
            Sql.execute(connection, OPEN_ALL);
            return true;
        } catch (SQLException e) {
            LOG.atInfo()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "the source may have a file that it can't read, so the dry run fetches everything");
            return false;
        }
    }

    /** False only if the server confirms that its data directory has no such file. */
    public boolean mayHave(Path file) {
        try (Connection connection =
                PgConnections.openPatiently(target(config.rewindRole(), "rewind"), SIZES_LIMIT)) {
            return Sql.value(connection, "SELECT (pg_stat_file(?, true)).size", file.toString())
                    .isPresent();
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("file", file)
                    .addKeyValue("error", e.getMessage())
                    .log("can't check whether pg_rewind would overwrite this file");
            return true;
        }
    }

    /**
     * @param flushed how far its WAL goes
     * @param present one of the files asked for that its WAL directory has
     */
    public record WalThere(Lsn flushed, Optional<String> present) {}

    /** By functions that the rewind role may call. */
    public WalThere walThere(List<String> segments) throws SQLException {
        String names = String.join("', '", segments);
        try (Connection connection = connect()) {
            List<Optional<String>> row =
                    Sql.textRows(
                                    connection,
                                    "SELECT pg_catalog.pg_current_wal_flush_lsn(), (SELECT name"
                                            + " FROM pg_catalog.unnest(ARRAY['"
                                            + names
                                            + "']) AS name WHERE (pg_catalog.pg_stat_file('pg_wal/'"
                                            + " || name, true)).size IS NOT NULL LIMIT 1)")
                            .getFirst();
            return new WalThere(
                    row.get(0)
                            .map(Lsn::parse)
                            .orElseThrow(() -> new SQLException(upstream + " has no position")),
                    row.get(1));
        }
    }

    /** The size of each file in the source's {@code pg_wal}, by its name. */
    public Map<String, Long> walFiles() throws SQLException {
        try (Connection connection = connect()) {
            Map<String, Long> sizes = new TreeMap<>();
            for (List<Optional<String>> row :
                    Sql.textRows(
                            connection,
                            "SELECT name, (pg_stat_file('pg_wal/' || name, true)).size FROM pg_ls_dir('pg_wal', true, false) name")) {
                sizes.put(row.get(0).orElseThrow(), row.get(1).map(Long::parseLong).orElse(0L));
            }
            return sizes;
        }
    }

    /**
     * The state of the source's archiver.
     *
     * @param archives whether it does so at all
     * @param last the last file that its archive took
     */
    public record Archiving(boolean archives, Optional<String> last) {}

    public Archiving archiving() throws SQLException {
        try (Connection connection = connect()) {
            List<Optional<String>> row =
                    Sql.textRows(
                                    connection,
                                    "SELECT pg_catalog.current_setting('archive_mode'),"
                                            + " last_archived_wal FROM pg_catalog.pg_stat_archiver")
                            .getFirst();
            return new Archiving(!row.get(0).equals(Optional.of("off")), row.get(1));
        }
    }

    /** Where its tablespaces are, those inside its data directory left out. */
    public List<String> tablespaces() throws SQLException {
        try (Connection connection =
                PgConnections.open(target(config.rewindRole(), "clone"), STATEMENT_LIMIT)) {
            return Sql.column(connection, "SELECT pg_tablespace_location(oid) FROM pg_tablespace")
                    .stream()
                    .filter(location -> location.startsWith("/"))
                    .toList();
        }
    }

    /**
     * What it holds.
     *
     * @param bytes of each tablespace by its location; the empty text is the data directory
     */
    public record Sizes(SortedMap<String, Long> bytes) {

        public Sizes {
            bytes = Collections.unmodifiableSortedMap(new TreeMap<>(bytes));
        }

        public long total() {
            return bytes.values().stream().mapToLong(Long::longValue).sum();
        }
    }

    /**
     * How much a copy of it will take, without its WAL. The superuser may ask that everywhere; the
     * rewind role only where it was allowed to.
     *
     * @throws SQLException if the query fails for both roles
     */
    public Sizes sizes() throws SQLException {
        SQLException refused = null;
        for (Credentials role : List.of(config.superuser(), config.rewindRole())) {
            try (Connection connection = PgConnections.open(target(role, "clone"), SIZES_LIMIT)) {
                SortedMap<String, Long> bytes = new TreeMap<>();
                for (List<Optional<String>> row : Sql.textRows(connection, SIZES)) {
                    String location = row.get(0).filter(text -> text.startsWith("/")).orElse("");
                    long size = row.get(1).map(Long::parseLong).orElse(0L);
                    bytes.merge(location, size, Long::sum);
                }
                return new Sizes(bytes);
            } catch (SQLException e) {
                if (!refused(e)) {
                    throw e; // gone or too slow: another role doesn't help
                }
                if (refused != null) {
                    e.addSuppressed(refused);
                }
                refused = e;
            }
        }
        throw new SQLException("sizes of " + upstream + " can't be asked", refused);
    }

    /**
     * Reserves the WAL that this member needs from now on, so that a copy which takes hours can
     * stream when it is complete. A slot that is there stays as it is.
     */
    public void reserveSlot(String name) throws SQLException {
        try (Connection connection =
                PgConnections.openReplication(
                        target(config.replication(), "clone"), STATEMENT_LIMIT)) {
            // the leader has usually made it, and would log an error; PostgreSQL 14 can't be asked
            if (connection.getMetaData().getDatabaseMajorVersion() >= 15
                    && Sql.textRows(connection, "READ_REPLICATION_SLOT " + Sql.identifier(name))
                            .getFirst()
                            .getFirst()
                            .isPresent()) {
                return;
            }
            Sql.textRows(
                    connection,
                    "CREATE_REPLICATION_SLOT " + Sql.identifier(name) + " PHYSICAL RESERVE_WAL");
        } catch (SQLException e) {
            if (!DUPLICATE.equals(e.getSQLState())) {
                throw e;
            }
        }
    }

    /** System identifier and timeline of the local server, which runs. */
    public static Identity local(PostgresConfig config) throws SQLException {
        return local(config, Integer.MAX_VALUE);
    }

    /** The local server's identity, with the history of its timeline. */
    public static Identity localWithHistory(PostgresConfig config) throws SQLException {
        return local(config, 0);
    }

    private static Identity local(PostgresConfig config, int ownTimeline) throws SQLException {
        Target replication = Target.localReplication(config, "rewind");
        try (Connection connection = PgConnections.openReplication(replication, STATEMENT_LIMIT)) {
            return identify(connection, ownTimeline);
        }
    }

    private Connection connect() throws SQLException {
        return PgConnections.open(target(config.rewindRole(), "rewind"), STATEMENT_LIMIT);
    }

    private Target target(Credentials role, String purpose) {
        return Target.of(config, upstream.host(), upstream.port(), role, purpose)
                .to(upstream.database());
    }

    /** The value of {@code PGOPTIONS} for pg_rewind. */
    public String rewindOptions(int major) {
        return config.rewindRole().equals(config.superuser())
                ? SessionSettings.forSuperusersPrograms(major)
                : SessionSettings.forPrograms(major);
    }

    /** For pg_basebackup; without a password. */
    public String replicationConnInfo(int major) {
        return connInfo(config.replication(), major).without("dbname").text();
    }

    /** For replica methods; without a password. */
    public String connInfoForScripts(int major) {
        return connInfo(config.replication(), major).text();
    }

    /** For pg_rewind; without a password. */
    public String rewindConnInfo(int major) {
        return connInfo(config.rewindRole(), major).toPrimary(major).forMajor(major).text();
    }

    private ConnInfo connInfo(Credentials role, int major) {
        ConnInfo info =
                ConnInfo.to(upstream.host(), upstream.port(), upstream.database(), role)
                        .with("connect_timeout", "3")
                        .forDownloads(config.parameters().get("wal_sender_timeout"));
        Optional<String> kerberos = config.sockets().krbsrvname();
        return (kerberos.isPresent() ? info.with("krbsrvname", kerberos.get()) : info)
                .forMajor(major);
    }

    public PgPass.Temporary replicationPasswords() throws IOException {
        return passwords(
                PgConnections.acceptedForReplication(target(config.replication(), "clone"))
                        .orElse(config.replication()));
    }

    public PgPass.Temporary rewindPasswords() throws IOException {
        return passwords(
                PgConnections.accepted(target(config.rewindRole(), "rewind"))
                        .orElse(config.rewindRole()));
    }

    private PgPass.Temporary passwords(Credentials role) throws IOException {
        return PgPass.temporary(
                config.files().pgpass(), PgPass.lines(upstream.host(), upstream.port(), role));
    }
}
