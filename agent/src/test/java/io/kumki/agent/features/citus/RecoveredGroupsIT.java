package io.kumki.agent.features.citus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Recovered groups and restore points. The databases g0, g1 and g2 stand in for three groups. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RecoveredGroupsIT {

    private static final Instant POINT = Instant.parse("2026-12-18T09:00:00.123Z");

    private ServerFixture server;
    private RecoveredGroups recovered;
    private int timeline;

    @BeforeAll
    void start(@TempDir Path directory) throws SQLException {
        server = new ServerFixture(directory, "n").bootstrapped();
        for (int group = 0; group < 3; group++) {
            server.sql("CREATE DATABASE g" + group);
            on(
                    group,
                    """
                    SET allow_system_table_mods = on;
                    CREATE TABLE pg_catalog.pg_dist_node_metadata AS SELECT '{}'::jsonb AS metadata;
                    CREATE TABLE pg_catalog.pg_dist_node AS SELECT generate_series(0, 2) AS groupid, 'primary' AS noderole;
                    CREATE FUNCTION pg_catalog.citus_create_restore_point(text) RETURNS pg_lsn LANGUAGE sql AS 'SELECT pg_create_restore_point($1)'
                    """);
        }
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @BeforeEach
    void reset() throws SQLException {
        for (int group = 0; group < 3; group++) {
            on(group, "UPDATE pg_dist_node_metadata SET metadata = '{}'");
        }
        recovered =
                new RecoveredGroups(
                        (group, _) -> PgConnections.open(database(group), ServerFixture.LIMIT),
                        () -> {});
    }

    @Test
    void aGroupAtTheEndOfItsArchiveIsReportedUntilItsNoteIsRemoved() throws SQLException {
        assertThat(problems(0, 1, 2)).isEmpty();

        recover(1, Optional.empty());
        assertThat(problems(0, 1, 2))
                .singleElement()
                .asString()
                .startsWith("group 1: it was recovered from its backups")
                .endsWith("kumkictl citus accept 1");

        on(1, "UPDATE pg_dist_node_metadata SET metadata = '{}'");
        assertThat(problems(0, 1, 2)).isEmpty();
    }

    @Test
    void allGroupsAtOnePointFitButOneThatReturnsToItAgainIsReported() throws SQLException {
        for (int group = 0; group < 3; group++) {
            recover(group, Optional.of(POINT));
        }
        assertThat(problems(0, 2)).as("while group 1 still recovers").isEmpty();
        assertThat(problems(0, 1, 2)).isEmpty();

        recover(2, Optional.of(POINT));

        assertThat(problems(0, 1, 2))
                .singleElement()
                .asString()
                .contains("group 2:", "the restore point " + POINT);
    }

    @Test
    void aCoordinatorThatWentBackAloneIsReported() throws SQLException {
        recover(0, Optional.of(POINT));

        assertThat(problems(0, 1, 2)).singleElement().asString().startsWith("group 0:");
    }

    @Test
    void aRecoveredCoordinatorAdmitsNoClientsUntilItsNoteIsRemoved() throws SQLException {
        on(0, "ALTER DATABASE g0 CONNECTION LIMIT 50");
        for (int recovery = 0; recovery < 2; recovery++) {
            recover(0, Optional.empty());
            ClientBlock.begin(database(0));
        }
        assertThat(problems(0, 1, 2)).singleElement().asString().contains("Only superusers");
        assertThat(connectionLimit()).isEqualTo("0");

        on(0, "UPDATE pg_dist_node_metadata SET metadata = metadata - 'kumki_recovery'");

        assertThat(problems(0, 1, 2)).isEmpty();
        assertThat(connectionLimit()).isEqualTo("50");
    }

    @Test
    void clientsAreAdmittedOnceAllGroupsAreAtOnePoint() throws SQLException {
        on(0, "ALTER DATABASE g0 CONNECTION LIMIT -1");
        for (int group = 0; group < 3; group++) {
            recover(group, Optional.of(POINT));
        }
        ClientBlock.begin(database(0));
        assertThat(problems(0, 2)).isEmpty();
        assertThat(connectionLimit()).as("while group 1 still recovers").isEqualTo("0");

        assertThat(problems(0, 1, 2)).isEmpty();

        assertThat(connectionLimit()).isEqualTo("-1");
    }

    private String connectionLimit() {
        return server.query("SELECT datconnlimit FROM pg_database WHERE datname = 'g0'");
    }

    @Test
    void theVerdictAndTheRestoreAgreeAboutAPointFromBeforeANewGroup()
            throws SQLException, IOException {
        RestorePoints points = new RestorePoints(new CitusSettings(0, "g0"), server.config);
        Instant now = Instant.now();
        Instant later = now.plusSeconds(1);
        Instant point = points.create(InstantSource.fixed(now));
        points.require(point);
        assertThat(points.usableBefore(later)).contains(point);
        assertThat(points.uncoveredGroups()).isEmpty();

        on(0, "INSERT INTO pg_dist_node VALUES (3, 'primary')");
        try {
            assertThatIOException().isThrownBy(() -> points.require(point));
            assertThat(points.usableBefore(later)).isEmpty();
            assertThat(points.uncoveredGroups()).containsExactly(0, 1, 2, 3);
        } finally {
            on(0, "DELETE FROM pg_dist_node WHERE groupid = 3");
        }
    }

    private void recover(int group, Optional<Instant> point) throws SQLException {
        RecoveryNote.write(database(group), point);
        timeline++;
    }

    private List<String> problems(int... running) throws SQLException {
        SortedMap<Integer, ClusterView> groups = new TreeMap<>();
        for (int group : running) {
            MemberName name = new MemberName("g" + group);
            Member member =
                    new Member(
                            name,
                            new Member.Addresses(
                                    Optional.of("postgres://" + name + ":5432/postgres"),
                                    Optional.empty(),
                                    Optional.empty()),
                            Member.Status.of(ServerState.RUNNING, ServerRole.PRIMARY, ""),
                            new Member.WalProgress(
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.empty(),
                                    timeline),
                            Tags.NONE,
                            1);
            groups.put(
                    group,
                    ClusterView.EMPTY
                            .withMembers(new TreeMap<>(Map.of(name, member)))
                            .withLeadership(new Leadership.Held(name, 1, 1, 1)));
        }
        recovered.look(groups);
        return recovered.problems(new TreeMap<>());
    }

    private PgConnections.Target database(int group) {
        return PgConnections.Target.local(server.config, "test").to("g" + group);
    }

    private void on(int group, String sql) throws SQLException {
        try (var connection = PgConnections.open(database(group), ServerFixture.LIMIT);
                var statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
