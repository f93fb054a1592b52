package io.kumki.agent.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prepares the data of a busy cluster before a trial, and checks it afterwards. */
final class BusyData {

    /** For each step. It leaves room for a large database. */
    static final Duration LIMIT = Duration.ofMinutes(20);

    static final long MB = 1 << 20;
    static final long SEGMENT_BYTES = 16 * MB;

    private static final int FILE_DATABASES = 20;
    private static final int TABLES_PER_COMMIT = 500;
    private static final int ATTEMPTS = 3;

    private static final String DIGEST =
            Stream.of(
                            "chaos",
                            "pgbench_accounts",
                            "pgbench_branches",
                            "pgbench_tellers",
                            "pgbench_history")
                    .map(
                            "(SELECT count(*) || '/' || sum(hash_record_extended(t, 0)) FROM %s t)"
                                    ::formatted)
                    .collect(Collectors.joining(", ", "SELECT concat_ws(' ', ", ")"));

    private BusyData() {}

    static Connection connect(ChaosNode node) throws SQLException {
        Connection connection = node.connect();
        connection.setNetworkTimeout(Runnable::run, (int) LIMIT.toMillis());
        return connection;
    }

    /** The first value of the answer, or empty text if there is none. */
    static String ask(ChaosNode node, String sql) {
        try (Connection connection = connect(node);
                Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            try (ResultSet rows = statement.getResultSet()) {
                return rows.next() ? String.valueOf(rows.getString(1)) : "";
            }
        } catch (SQLException e) {
            throw new IllegalStateException(node.name + " didn't answer " + sql + ": " + e, e);
        }
    }

    static long number(ChaosNode node, String sql) {
        return Long.parseLong(ask(node, sql));
    }

    private static String url(ChaosNode node, String database) {
        return "postgresql://postgres:%s@%s/%s"
                .formatted(ChaosNode.PASSWORD, node.address(), database);
    }

    static void createTables(ChaosNode primary, int scale) {
        Hosts.run(
                ChaosNode.binDir() + "/pgbench",
                "--initialize",
                "--init-steps=dtGvp",
                "--scale=" + scale,
                url(primary, "postgres"));
        ask(primary, "GRANT ALL ON ALL TABLES IN SCHEMA public TO app; CREATE EXTENSION amcheck");
        // Real rows are older than the last 32 transactions. For those, a standby sets no hint bit
        // until it has written a page, and one that holds all data in its buffers rarely does.
        ask(
                primary,
                "DO $$ BEGIN FOR i IN 1..32 LOOP PERFORM txid_current(); COMMIT; END LOOP; END $$");
    }

    /** Adds empty tables. Most are in copies of one database, because that is much faster. */
    static void createFiles(ChaosNode primary, int files) {
        ask(primary, "CREATE DATABASE files_1");
        Hosts.run(
                ChaosNode.binDir() + "/psql",
                "-Xc",
                """
                DO $$ BEGIN
                  CREATE EXTENSION amcheck;
                  FOR i IN 1..%d LOOP
                    EXECUTE format('CREATE TABLE t%%s (id int)', i);
                    IF i %% %d = 0 THEN COMMIT; END IF;
                  END LOOP;
                END $$
                """
                        .formatted(files / FILE_DATABASES, TABLES_PER_COMMIT),
                url(primary, "files_1"));
        for (int i = 2; i <= FILE_DATABASES; i++) {
            ask(primary, "CREATE DATABASE files_" + i + " TEMPLATE files_1 STRATEGY file_copy");
        }
    }

    static void dropFiles(ChaosNode primary) {
        for (int i = 1; i <= FILE_DATABASES; i++) {
            ask(primary, "DROP DATABASE files_" + i + " WITH (FORCE)");
        }
    }

    static void awaitReplay(ChaosCluster cluster, ChaosNode primary) {
        String end = ask(primary, "SELECT pg_current_wal_flush_lsn()");
        for (ChaosNode standby : cluster.others(primary)) {
            ChaosCluster.require(
                    "the replay of " + standby.name, LIMIT, () -> hasReplayed(standby, end));
        }
    }

    private static boolean hasReplayed(ChaosNode standby, String lsn) {
        try {
            return ChaosCluster.query(standby, "SELECT pg_last_wal_replay_lsn() >= '" + lsn + "'")
                    .equals("t");
        } catch (SQLException _) {
            return false; // it is still starting
        }
    }

    /** Restarts the server, and removes its tables from the kernel's cache. */
    static void emptyCaches(ChaosNode standby) {
        String answer = standby.request("POST", "/restart", "{}");
        if (!answer.startsWith("200")) {
            throw new IllegalStateException(standby.name + " didn't restart: " + answer);
        }
        Hosts.run(
                "sh",
                "-c",
                "find \"$0\" -type f -size +1M -exec dd of={} oflag=nocache conv=notrunc,fdatasync count=0 status=none \\;",
                standby.data.resolve("base").toString());
    }

    /**
     * Gives each member of an idle cluster this many recycled segments, which are old ones under a
     * future name. A rewind copies them, and their number otherwise depends on a server's past.
     */
    static void levelRecycledWal(ChaosCluster cluster, ChaosNode primary, long segments)
            throws IOException {
        String current = ask(primary, "SELECT pg_walfile_name(pg_current_wal_lsn())");
        long first = BusyRepository.number(current) + 1;
        for (ChaosNode node : cluster.nodes) {
            Path wal = node.data.resolve("pg_wal");
            for (String name : BusyRepository.segments(node)) {
                if (BusyRepository.number(name) >= first + segments) {
                    Files.deleteIfExists(wal.resolve(name));
                }
            }
            for (long number = first; number < first + segments; number++) {
                Path file = wal.resolve(BusyRepository.onSameTimeline(current, number));
                if (!Files.exists(file)) {
                    Hosts.asPostgres(
                            "sh",
                            "-c",
                            "cp --reflink=never \"$0\" \"$1\" && sync \"$1\" && { mv -n \"$1\" \"$2\" || test -e \"$2\"; }",
                            wal.resolve(current).toString(),
                            node.directory.resolve("segment").toString(),
                            file.toString());
                }
            }
        }
    }

    /**
     * Ends the clients' sessions. Then all members must have the same rows, and {@code pg_amcheck}
     * must pass on those that have rejoined.
     */
    static void check(ChaosCluster cluster, ChaosNode primary, List<ChaosNode> rejoined) {
        ask(
                primary,
                "SELECT count(pg_terminate_backend(pid, 60000)) FROM pg_stat_activity WHERE usename = 'app'");
        awaitReplay(cluster, primary);
        Map<String, String> digests =
                cluster.nodes.parallelStream()
                        .collect(
                                Collectors.toMap(
                                        node -> node.name,
                                        node -> despiteReplay(() -> ask(node, DIGEST))));
        if (digests.values().stream().distinct().count() > 1) {
            throw new IllegalStateException("the members' data differs: " + digests);
        }
        for (ChaosNode node : rejoined) {
            despiteReplay(() ->
                    Hosts.run(
                            "env",
                            "PGPASSWORD=" + ChaosNode.PASSWORD,
                            ChaosNode.binDir() + "/pg_amcheck",
                            "--host=" + node.address(),
                            "--username=postgres",
                            "--database=(postgres|files_1)",
                            "--heapallindexed",
                            "--jobs=2"));
        }
    }

    /** The replay of a vacuum can cancel a long check on a standby. */
    private static String despiteReplay(Supplier<String> check) {
        for (int attempt = 1; ; attempt++) {
            try {
                return check.get();
            } catch (IllegalStateException e) {
                if (attempt == ATTEMPTS || !e.toString().contains("conflict with recovery")) {
                    throw e;
                }
            }
        }
    }
}
