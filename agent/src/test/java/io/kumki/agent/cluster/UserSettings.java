package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What users set and the agent must work with. Test classes take turns, so that each run covers all
 * of them without more tests; a failure names those of its cluster ({@link TestCluster#describe}).
 */
enum UserSettings {
    /** Only a superuser may set its parameters, and the tests' rewind role is none. */
    STATISTICS("shared_preload_libraries: pg_stat_statements"),
    /** A hot standby refuses every query of such a session. */
    SERIALIZABLE("default_transaction_isolation: serializable"),
    READ_ONLY("default_transaction_read_only: 'on'"),
    LOGICAL("wal_level: logical"),
    /** Commits wait until the synchronous standbys have replayed them. */
    REMOTE_APPLY("synchronous_commit: remote_apply"),
    /**
     * The server, the agent and PostgreSQL's programs run in a German locale, and in a time zone
     * that PostgreSQL lacks.
     */
    LANGUAGE("lc_messages: " + GermanLocale.NAME),
    /** Tables are in a tablespace, which has another path on each node. */
    TABLESPACE(""),
    /** The data directory is a link to where the data lie. */
    LINKED_DATA(""),
    /** {@code pg_wal} is a link to a directory outside the data directory. */
    SEPARATE_WAL(""),
    /** {@code pg_hba.conf} admits only the cluster's roles, and only to one database. */
    STRICT_HBA("");

    /** The tests' own sessions read on standbys and write on primaries whatever the users set. */
    static final String JDBC_OPTIONS =
            "&options=-c%20default_transaction_isolation=read%5C%20committed"
                    + "%20-c%20default_transaction_read_only=off";

    /** PostgreSQL's lines have a point before the milliseconds. */
    private static final Pattern LOG_TIME = Pattern.compile("(?m)^([0-9-]{10}) ([0-9:]{8}),");

    private final String parameter;

    UserSettings(String parameter) {
        this.parameter = parameter;
    }

    /** Creates the directories and the environment that the settings need. */
    static void prepare(Set<UserSettings> settings, TestNode node) {
        if (settings.contains(LINKED_DATA)) {
            node.linkData();
        }
        if (settings.contains(LANGUAGE)) {
            Map<String, String> variables = new TreeMap<>(GermanLocale.in(node.dir.getParent()));
            variables.put("TZ", "IST");
            node.environment(variables);
        }
        if (settings.contains(TABLESPACE)) {
            try {
                Path space = Files.createDirectories(node.dir.resolve("space"));
                Files.writeString(
                        node.dir.resolve("space.sql"),
                        """
                        SET default_transaction_read_only = off;
                        CREATE TABLESPACE space LOCATION '%s';
                        CREATE TABLE elsewhere TABLESPACE space AS SELECT 7 AS n;
                        ALTER DATABASE postgres SET default_tablespace = space;
                        """
                                .formatted(space));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Checks that a running server has the settings that could be lost without an error. */
    static void verify(Set<UserSettings> settings, TestNode node) throws SQLException {
        if (settings.contains(REMOTE_APPLY)) {
            assertThat(node.query("SHOW synchronous_commit")).isEqualTo("remote_apply");
        }
        if (settings.contains(TABLESPACE)) {
            assertThat(node.query("SELECT n FROM elsewhere")).isEqualTo("7");
            assertThat(
                            node.query(
                                    "SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = 'space'"))
                    .endsWith("/" + node.name + "/space");
        }
        if (settings.contains(LANGUAGE)) {
            assertThat(node.query("SHOW lc_messages")).isEqualTo(GermanLocale.NAME);
            verifyTimeZones(node);
            if (GermanLocale.translatesPostgres()) {
                assertThat(node.logText()).contains("Datenbanksystem ist bereit");
            } else {
                System.err.println("NOT TESTED: PostgreSQL's German messages aren't installed");
            }
        }
    }

    /** The agent's sessions use UTC, and its log has India's time, which is 5.5 hours ahead. */
    private static void verifyTimeZones(TestNode node) {
        assertThat(node.json("/patroni").path("postmaster_start_time").asText()).endsWith("+00:00");
        Matcher logged = LOG_TIME.matcher(node.logText());
        assertThat(logged.find()).as("a line of the agent's log").isTrue();
        assertThat(LocalDateTime.parse(logged.group(1) + "T" + logged.group(2)))
                .isAfter(LocalDateTime.now(ZoneOffset.ofHours(4)));
    }

    /** Adds the settings that aren't server parameters to a node's configuration. */
    static String applied(Set<UserSettings> settings, String yaml, Path nodeDirectory) {
        YamlFile file = new YamlFile(yaml);
        List<String> basebackup = new ArrayList<>();
        if (settings.contains(SEPARATE_WAL)) {
            String option = "waldir: " + nodeDirectory.resolve("wal");
            file.addLast("bootstrap.initdb", option);
            basebackup.add(option);
        }
        if (settings.contains(TABLESPACE)) {
            file.set(
                    "bootstrap.post_bootstrap",
                    "psql -X -v ON_ERROR_STOP=1 -f " + nodeDirectory.resolve("space.sql"));
            for (String source : List.of("n1", "n2", "n3")) {
                basebackup.add(
                        "tablespace-mapping: %s/space=%s/space"
                                .formatted(nodeDirectory.resolveSibling(source), nodeDirectory));
            }
        }
        if (!basebackup.isEmpty()) {
            file.set(
                    "postgresql.basebackup",
                    "[checkpoint: fast, " + String.join(", ", basebackup) + "]");
        }
        if (settings.contains(STRICT_HBA)) {
            file.removeItem("postgresql.pg_hba", TestCluster.ADMITS_ALL)
                    .addFirst(
                            "postgresql.pg_hba",
                            "host postgres postgres,rewinder 127.0.0.1/32 scram-sha-256");
        }
        return file.text();
    }

    /** Lines for {@code postgresql.parameters}. */
    static String parameters(Set<UserSettings> settings) {
        return settings.stream()
                .map(setting -> setting.parameter)
                .filter(line -> !line.isEmpty())
                .collect(Collectors.joining("\n"));
    }
}
