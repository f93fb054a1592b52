package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.common.sql.SessionSettings;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The database of {@code lived-in.sql}, and its last fingerprint. */
final class LivedIn {
    static final String DATABASE = "Bob's \"shop\" a=b/ü";

    /** What only the primary has, and the words with which a command warns of its loss. */
    static final List<String> ONLY_ON_THE_PRIMARY =
            List.of("rows of carts", "sequence tickets", "slot lived_feed");

    /** A restore to a time also disables the subscription, and so does the undo of an upgrade. */
    static final List<String> AFTER_A_RESTORE =
            List.of(
                    "rows of carts",
                    "sequence tickets",
                    "slot lived_feed",
                    "subscription lived_prices");

    static final String SUBSCRIPTION = "subscription lived_prices";

    static final String UNLOGGED_WARNING = "empties the unlogged tables";

    static final String SLOT_WARNING = "loses the logical slot lived_feed";

    /** Variables of its agents that were meant for other programs. */
    static final Map<String, String> VARIABLES =
            Map.ofEntries(
                    Map.entry("TZ", "IST"),
                    Map.entry("PGBACKREST_SET", "20200101-000000F"),
                    Map.entry("PGBACKREST_TYPE", "standby"),
                    Map.entry("PGBACKREST_DRY_RUN", "y"));

    private SortedMap<String, String> last;

    /** Loads it. Standbys get the server's setting only if they are copied afterwards. */
    LivedIn(TestNode primary) throws IOException, SQLException {
        Path script = primary.dir.resolve("lived-in.sql");
        try (InputStream text =
                Objects.requireNonNull(LivedIn.class.getResourceAsStream("lived-in.sql"))) {
            Files.copy(text, script);
        }
        Tools.Result load =
                Tools.run(
                        TestCluster.HEALTHY,
                        List.of(
                                "env",
                                "PGPASSWORD=" + primary.password,
                                InstalledPostgres.BIN + "/psql",
                                "-X",
                                "--file=" + script,
                                "host=127.0.0.1 user=postgres port=" + primary.pgPort));
        assertThat(load.exitCode()).as(load.output()).isZero();
        last = fingerprint(primary, DATABASE);
        assertThat(last)
                .containsKeys("rows of carts", "slot lived_feed", "prepared payment", SUBSCRIPTION)
                .containsEntry("login from 127.0.0.1", "scram-sha-256")
                .containsEntry("setting of the server", "Secr3t of the server");
    }

    /** A member's configuration with what the database needs, and with a tablespace. */
    static String withTablespace(String yaml, TestNode node) {
        Set<UserSettings> space = Set.of(UserSettings.TABLESPACE);
        UserSettings.prepare(space, node);
        return withCron(withParameters(UserSettings.applied(space, yaml, node.dir)));
    }

    /** The smallest WAL segments that PostgreSQL's default {@code min_wal_size} can't hold. */
    static String withLargeSegments(String yaml) {
        return new YamlFile(yaml)
                .addLast("bootstrap.initdb", "wal-segsize: '64'")
                .set(TestCluster.DCS_PARAMETERS + ".wal_init_zero", "'off'")
                .text();
    }

    /** Only Debian's own version of PostgreSQL has pg_cron here. */
    static String withCron(String yaml) {
        return new YamlFile(yaml)
                .setAll(TestCluster.DCS_PARAMETERS, "{shared_preload_libraries: pg_cron}")
                .text();
    }

    /**
     * For a restore in place, which refuses tablespaces. The slot is ignored, because its copy
     * would restart the standbys in the middle of a test.
     */
    static String withParameters(String yaml) {
        return new YamlFile(yaml)
                .setAll(
                        TestCluster.DCS_PARAMETERS,
                        "{wal_level: logical, max_prepared_transactions: 2}")
                .set("bootstrap.dcs.ignore_slots", "[{name: lived_feed}]")
                .text();
    }

    /** Checks that exactly these entries of the fingerprint have changed since the last check. */
    void assertAfter(String step, TestNode primary, List<String> changed) throws SQLException {
        SortedMap<String, String> now = fingerprint(primary, DATABASE);
        assertDifferences(step, now, changed);
        last = now;
    }

    void assertUnchangedAfter(String step, TestNode primary) throws SQLException {
        assertAfter(step, primary, List.of());
    }

    void assertCopy(String database, TestNode primary, List<String> changed) throws SQLException {
        assertDifferences("a copy", fingerprint(primary, database), changed);
    }

    /** Neither pg_upgrade nor a rename of the database accepts a prepared transaction. */
    void commitPrepared(TestNode primary) throws SQLException {
        execute(primary, "COMMIT PREPARED 'payment'");
        assertAfter("the commit", primary, List.of("prepared payment", "rows of payments"));
    }

    /** What the slot's consumer would do before it disconnects, and autovacuum afterwards. */
    void consume(TestNode primary) throws SQLException {
        execute(
                primary,
                "SELECT pg_replication_slot_advance('lived_feed', pg_current_wal_flush_lsn())");
        execute(primary, "ANALYZE pg_class");
    }

    private void assertDifferences(String step, Map<String, String> now, List<String> changed) {
        assertThat(
                        Stream.concat(last.keySet().stream(), now.keySet().stream())
                                .distinct()
                                .filter(key -> !Objects.equals(last.get(key), now.get(key))))
                .as("differences after %s%nbefore: %s%nnow: %s", step, last, now)
                .containsExactlyInAnyOrderElementsOf(changed);
    }

    private static void execute(TestNode primary, String sql) throws SQLException {
        try (Connection connection = connect(primary, DATABASE);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static SortedMap<String, String> fingerprint(TestNode primary, String database)
            throws SQLException {
        SortedMap<String, String> pairs = new TreeMap<>();
        try (Connection connection = connect(primary, database)) {
            Sql.textRows(connection, "SELECT * FROM public.fingerprint()")
                    .forEach(row -> pairs.put(row.get(0).orElseThrow(), row.get(1).orElse("")));
        }
        if (primary.query("SELECT to_regclass('cron.job') IS NOT NULL").equals("t")) {
            pairs.put(
                    "jobs",
                    primary.query(
                            "SELECT string_agg(concat_ws(' ', jobname, schedule, command, active), ', ') FROM cron.job"));
        }
        return pairs;
    }

    private static Connection connect(TestNode primary, String database) throws SQLException {
        Properties login = new Properties();
        login.setProperty("user", "postgres");
        login.setProperty("password", primary.password);
        login.setProperty(
                "options",
                SessionSettings.forSuperusersPrograms(
                        Integer.parseInt(primary.query("SHOW server_version_num")) / 10_000));
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:%s/%s?%s"
                        .formatted(
                                primary.pgPort,
                                URLEncoder.encode(database, StandardCharsets.UTF_8),
                                TestNode.jdbcTimeouts()),
                login);
    }
}
