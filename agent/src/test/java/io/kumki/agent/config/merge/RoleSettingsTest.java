package io.kumki.agent.config.merge;

import static io.kumki.dcs.cluster.ServerRole.PRIMARY;
import static io.kumki.dcs.cluster.ServerRole.REPLICA;
import static io.kumki.dcs.cluster.ServerRole.STANDBY_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.StandbySlots;
import io.kumki.dcs.cluster.SettingsCheck;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RoleSettingsTest {

    private static final String ALL = "host all,replication all all trust";

    private static EffectiveConfig merge(String local, String dynamic) throws Exception {
        return EffectiveConfig.merge(
                Configs.readingWith("postgresql: {" + local + "}").config(),
                Configs.tree("{" + dynamic + "}"));
    }

    @Test
    void withoutSettingsForARoleAllRolesShareOneRecord() throws Exception {
        PostgresConfig postgres = merge("parameters: {work_mem: 1MB}", "").postgres();

        assertThat(postgres.in(REPLICA)).isSameAs(postgres);
    }

    @Test
    void aRolesParametersWinOverAllGeneralOnesAndALocalKeyReplacesTheDynamicOne() throws Exception {
        PostgresConfig postgres =
                merge(
                                "parameters: {work_mem: 1MB, jit: off}, parameters_replica: {jit: null}",
                                "postgresql: {parameters_primary: {Work_Mem: 2MB}, parameters_replica: {work_mem: 3MB}}")
                        .postgres();

        assertThat(postgres.in(PRIMARY).parameters())
                .containsEntry("work_mem", "2MB")
                .containsEntry("jit", "off");
        assertThat(postgres.in(REPLICA).parameters())
                .containsEntry("work_mem", "1MB")
                .doesNotContainKey("jit");
        assertThat(postgres.in(STANDBY_LEADER).parameters())
                .as("doctor must not compare them")
                .containsEntry(ParameterMerge.OF_MACHINE, "jit,work_mem");
    }

    @Test
    void aRoleCannotChangeWhatTheAgentControls() throws Exception {
        EffectiveConfig config =
                merge(
                        "parameters_replica: {max_connections: 30, hba_file: /other, restart_after_crash: on}",
                        "synchronous_mode: true, synchronous_mode_strict: true");

        assertThat(config.postgres().in(REPLICA).parameters())
                .containsEntry("max_connections", "100")
                .containsEntry("restart_after_crash", "off")
                .doesNotContainKey("hba_file");
        assertThat(config.warnings())
                .hasSize(2)
                .allMatch(text -> text.contains("is ignored in parameters_replica"));
    }

    @Test
    void aFormerPrimaryReadsTheArchiveLikeAReplica() throws Exception {
        PostgresConfig postgres =
                merge("parameters_replica: {restore_command: fetch}", "").postgres();

        assertThat(postgres.in(PRIMARY).recoveryConf()).containsEntry("restore_command", "fetch");
    }

    @Test
    void theRecordItselfHasTheLeadersRules() throws Exception {
        String rules =
                "pg_hba: [general], pg_hba_primary: [primary], pg_hba_standby_leader: [leader]";

        assertThat(merge(rules, "").postgres().pgHba()).containsExactly("primary");
        PostgresConfig standbyCluster = merge(rules, "standby_cluster: {host: other}").postgres();
        assertThat(standbyCluster.pgHba()).containsExactly("leader");
        assertThat(standbyCluster.in(PRIMARY).pgHba()).containsExactly("primary");
        assertThat(standbyCluster.withRoles(role -> role).in(REPLICA).pgHba())
                .containsExactly("general");
    }

    @Test
    void aRoleWithoutAListGetsAWarning() throws Exception {
        assertThat(merge("pg_hba_replica: ['" + ALL + "']", "").parameterProblems())
                .singleElement()
                .asString()
                .contains("the role primary has no list");
    }

    /** Otherwise the pooler would miss each later edit of that file. */
    @Test
    void aLeaderWithoutAListIsJudgedByItsFile() throws Exception {
        String replica = "pg_hba_replica: ['" + ALL + "']";

        assertThat(merge(replica, "").postgres().hasLeadersOwnRules()).isFalse();
        assertThat(
                        merge(replica, "postgresql: {pg_hba: [host all all all reject]}")
                                .postgres()
                                .hasLeadersOwnRules())
                .isTrue();
    }

    @Test
    void rulesThatWouldStopReplicationAfterAFailoverGetAWarning() throws Exception {
        String dynamic =
                "postgresql: {pg_hba: ['" + ALL + "'], pg_hba_primary: [host all all all trust]}";

        assertThat(merge("", dynamic).parameterProblems())
                .singleElement()
                .asString()
                .startsWith("pg_hba_primary: no rule admits the role repl,");
        assertThat(SettingsCheck.findings(Configs.tree(dynamic)))
                .singleElement()
                .asString()
                .startsWith("postgresql.pg_hba_primary: no rule admits replication");
    }

    @Test
    void rewindOptionsAreWordsOrPairs() throws Exception {
        EffectiveConfig config =
                merge(
                        "",
                        "postgresql: {rewind: [progress, --debug, dry-run, {sync-method: fsync}]}");

        assertThat(config.postgres().rejoin().rewindOptions())
                .isEqualTo(List.of("--progress", "--debug", "--sync-method=fsync"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    [dry-run]                   | "dry-run", because the agent controls that option. Remove it
                    [dry]                       | "dry", because the agent controls
                    [{source-server: host=a}]   | "{source-server=host=a}", because the agent controls
                    [--target-pgdata=/other]    | the agent controls
                    [-n]                        | "-n", because it isn't one option
                    [{debug: a, progress: b}]   | it isn't one option
                    [{sync-method: [a]}]        | it isn't one option
                    [null]                      | it isn't one option
                    progress                    | must be a list, but is "progress"
                    """)
    void aWrongRewindOptionIsNeverStoredOrUsed(String value, String reason) throws Exception {
        String dynamic = "postgresql: {rewind: " + value + "}";

        assertThat(SettingsCheck.refusal(Configs.tree("{}"), Configs.tree(dynamic)))
                .get()
                .asString()
                .startsWith("postgresql.rewind")
                .contains(reason);
        assertThat(SettingsCheck.refusal(Configs.tree(dynamic), Configs.tree(dynamic))).isEmpty();
        assertThat(merge("", dynamic).postgres().rejoin().rewindOptions()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"quorum, true, true", "false, true, false", "true, false, false"})
    void managedSlotsNeedASynchronousModeAndSlots(String mode, boolean slots, boolean managed)
            throws Exception {
        EffectiveConfig config =
                merge(
                        "",
                        "manage_synchronized_standby_slots: true, synchronous_mode: %s, postgresql: {use_slots: %s}"
                                .formatted(mode, slots));

        assertThat(config.postgres().standbySlots())
                .isEqualTo(managed ? StandbySlots.ALWAYS : StandbySlots.NEVER);
        assertThat(config.warnings()).hasSize(managed ? 0 : 1);
    }

    @ParameterizedTest
    @CsvSource({
        "'synchronous_mode: true', BY_DEFAULT",
        "'synchronous_mode: false', NEVER",
        "'synchronous_mode: true, manage_synchronized_standby_slots: false', NEVER"
    })
    void aSynchronousClusterManagesThemByDefault(String dynamic, StandbySlots expected)
            throws Exception {
        EffectiveConfig config = merge("", dynamic);

        assertThat(config.postgres().standbySlots()).isEqualTo(expected);
        assertThat(config.warnings()).isEmpty();
    }
}
