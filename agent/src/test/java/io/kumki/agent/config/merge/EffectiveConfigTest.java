package io.kumki.agent.config.merge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.config.HostPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EffectiveConfigTest {

    @Test
    void startsFromTheDefaultsOfControlledParameters() throws Exception {
        assertThat(merge("", "").postgres().parameters())
                .isEqualTo(
                        Map.of(
                                "kumki.namespace",
                                "/service/",
                                "max_connections",
                                "100",
                                "max_wal_senders",
                                "10",
                                "max_replication_slots",
                                "10",
                                "max_worker_processes",
                                "8",
                                "max_prepared_transactions",
                                "0",
                                "wal_level",
                                "hot_standby",
                                "wal_log_hints",
                                "on",
                                "track_commit_timestamp",
                                "off",
                                "hot_standby",
                                "on"));
    }

    @Test
    void aMachinesDefaultsRankBelowAllOtherValues() throws Exception {
        EffectiveConfig config =
                merge(
                        "postgresql: {default_parameters: {shared_buffers: 6GB, work_mem: 8MB, max_wal_size: 2GB, max_connections: 50}, parameters: {max_wal_size: 3GB}}",
                        "postgresql: {parameters: {WORK_MEM: 16MB, wal_buffers: 1MB, shared_buffers: null}}");

        assertThat(config.postgres().parameters())
                .containsEntry("shared_buffers", "6GB")
                .containsEntry("work_mem", "16MB")
                .containsEntry("max_wal_size", "3GB")
                .containsEntry("max_connections", "100")
                .containsEntry(
                        "kumki.machine_parameters",
                        "commit_timestamp_buffers,shared_buffers,subtransaction_buffers,transaction_buffers");
        assertThat(config.warnings())
                .singleElement()
                .asString()
                .contains("max_connections is ignored in default_parameters");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "max_connections: 24 | max_connections | 100 | true",
                "max_connections: 25 | max_connections | 25 | false",
                "max_connections: '200' | max_connections | 200 | false",
                "max_connections: many | max_connections | 100 | true",
                "max_connections: 99999999999 | max_connections | 100 | true",
                "max_wal_senders: 2 | max_wal_senders | 10 | true",
                "max_replication_slots: 4 | max_replication_slots | 4 | false",
                "max_worker_processes: 1 | max_worker_processes | 8 | true",
                "max_locks_per_transaction: 32 | max_locks_per_transaction | 32 | false",
                "WAL_LEVEL: Logical | wal_level | logical | false",
                "wal_level: minimal | wal_level | hot_standby | true",
                "hot_standby: off | hot_standby | on | true",
                "wal_log_hints: off | wal_log_hints | off | false",
                "wal_keep_size: 16MB | wal_keep_size | 16MB | false",
                "wal_keep_size: 1GB | wal_keep_size | 1024MB | false",
                "wal_keep_size: 15 | wal_keep_size | 128MB | true",
                "wal_keep_segments: 0 | wal_keep_segments | 8 | true"
            })
    void checksControlledParameters(String yaml, String name, String value, boolean warns)
            throws Exception {
        EffectiveConfig config = merge("", "postgresql: {parameters: {" + yaml + "}}");

        assertThat(config.postgres().parameters()).containsEntry(name, value);
        assertThat(config.warnings()).hasSize(warns ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "on | on",
                "'yes' | yes",
                "1000 | 1000",
                "1.5 | 1.5",
                "64MB | 64MB",
                "[a, b] | a,b",
                "0644 | 420"
            })
    void writesValuesAsTheServerReadsThem(String yaml, String text) throws Exception {
        assertThat(
                        merge("postgresql: {parameters: {x.y: " + yaml + "}}", "")
                                .postgres()
                                .parameters())
                .containsEntry("x.y", text);
    }

    @Test
    void putsLocalParametersOverDynamicOnesExceptControlledOnes() throws Exception {
        EffectiveConfig config =
                merge(
                        "postgresql: {parameters: {Work_Mem: 8MB, max_connections: 500, port: 1}}",
                        "postgresql: {parameters: {work_mem: 4MB, fsync: off, port: 2, jit: null}}");

        assertThat(config.postgres().parameters())
                .containsEntry("work_mem", "8MB")
                .containsEntry("fsync", "off")
                .containsEntry("max_connections", "100")
                .doesNotContainKeys("port", "Work_Mem", "jit");
        assertThat(config.warnings()).singleElement().asString().contains("port is ignored");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{synchronous_mode: on, synchronous_mode_strict: on} | off",
                "{synchronous_mode: quorum, synchronous_mode_strict: on} | off",
                "{synchronous_mode: on, synchronous_mode_strict: on, pause: on} | on",
                "{synchronous_mode: on} | on",
                "{synchronous_mode_strict: on} | on"
            })
    void inStrictModeAServerDoesNotRecoverByItself(String dynamic, String value) throws Exception {
        assertThat(
                        merge("postgresql: {parameters: {restart_after_crash: on}}", dynamic)
                                .postgres()
                                .parameters())
                .containsEntry("restart_after_crash", value);
    }

    @Test
    void replacesOtherKeysAsAWholeAndKeepsEachSidesOwn() throws Exception {
        PostgresConfig postgres =
                merge(
                                "postgresql: {pg_hba: [local], use_slots: false, use_pg_rewind: true}",
                                "postgresql: {pg_hba: [a, b], pg_ident: [c], data_dir: /x, listen: 'x:1',"
                                        + " authentication: {superuser: {username: evil}}, pg_ctl_timeout: 2min}")
                        .postgres();

        assertThat(postgres.pgHba()).containsExactly("local");
        assertThat(postgres.pgIdent()).containsExactly("c");
        assertThat(postgres.useSlots()).isTrue();
        assertThat(postgres.rejoin().usePgRewind()).isTrue();
        assertThat(postgres.files().dataDir()).hasToString("/data/pg");
        assertThat(postgres.listen().port()).isEqualTo(5432);
        assertThat(postgres.superuser().username()).contains("postgres");
        assertThat(postgres.rewind()).isEqualTo(postgres.superuser());
        assertThat(postgres.pgCtlTimeout()).hasSeconds(120);
        assertThat(merge("", "postgresql: {use_slots: off}").postgres().useSlots()).isFalse();
    }

    @Test
    void saysOfEachValueThatSteersTheLoopWhatIsTakenInstead() throws Exception {
        assertThat(merge("", "maximum_lag_on_failover: -1\npause: maybe\nttl: 1e12").warnings())
                .containsExactly(
                        "maximum_lag_on_failover: -1 (allowed: a whole number, at least 0):"
                                + " members take 0",
                        "pause: maybe (allowed: true or false (on, off, yes, no, 1, 0)): members"
                                + " treat it as false",
                        "ttl=1000000000000 can't be larger than 316224000, adjusting...");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "'*' | * | localhost:5432",
                "'*:6000' | * | localhost:6000",
                "'10.0.0.1,127.0.0.1:6000' | 10.0.0.1,127.0.0.1 | localhost:6000",
                "10.0.0.1:6000 | 10.0.0.1 | 10.0.0.1:6000",
                "'[fe80::1]:6000' | fe80::1 | [fe80::1]:6000",
                "'::1:6000' | ::1 | [::1]:6000",
                "'::1' | ::1 | [::1]:5432",
                "'fe80::1' | fe80::1 | [fe80::1]:5432",
                "host | host | host:5432"
            })
    void readsListenAddresses(String yaml, String addresses, String connect) throws Exception {
        PostgresConfig.Listen listen =
                merge("postgresql: {listen: " + yaml + "}", "").postgres().listen();

        assertThat(listen.addresses()).isEqualTo(addresses);
        assertThat(new HostPort(listen.connectHost(), listen.connectPort())).hasToString(connect);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "ttl: abc | ttl = abc must be an integer",
                "loop_wait: 5min | loop_wait = 5min",
                "retry_timeout: [1] | retry_timeout",
                "postgresql: {parameters: [a]} | postgresql.parameters must be a mapping",
                "postgresql: x | postgresql must be a mapping"
            })
    void refusesADynamicConfigurationAsAWhole(String yaml, String message) {
        assertThatThrownBy(() -> merge("", yaml))
                .isInstanceOf(RefusedConfigException.class)
                .hasMessageContaining(message);
    }

    @Test
    void adjustsTheThreeTimesAndSaysSo() throws Exception {
        EffectiveConfig config = merge("", "{ttl: 30, loop_wait: 10, retry_timeout: '20', x: 1}");

        assertThat(config.dynamic())
                .isEqualTo(Map.of("ttl", 30, "loop_wait", 1L, "retry_timeout", 14L, "x", 1));
        assertThat(config.warnings())
                .singleElement()
                .asString()
                .startsWith(
                        "Violated the rule \"loop_wait + 2*retry_timeout <= ttl\", where ttl=30");
        assertThat(merge("", "{ttl: 30, loop_wait: 10, retry_timeout: 10}").warnings()).isEmpty();
        assertThat(merge("", "").warnings()).isEmpty();
    }

    @Test
    void readsReplicaMethods() throws Exception {
        PostgresConfig postgres =
                merge(
                                "",
                                "postgresql: {create_replica_methods: [wal_e, basebackup], wal_e:"
                                        + " {command: x}, basebackup: [verbose]}")
                        .postgres();

        assertThat(postgres.createReplicaMethods()).containsExactly("wal_e", "basebackup");
        assertThat(postgres.replicaMethods())
                .isEqualTo(
                        Map.of("wal_e", Map.of("command", "x"), "basebackup", List.of("verbose")));
    }

    @Test
    void aBaseBackupWaitsForNoSpreadCheckpointByDefault() throws Exception {
        assertThat(merge("", "").postgres().replicaMethods())
                .isEqualTo(Map.of("basebackup", Map.of("checkpoint", "fast")));
    }

    @Test
    void aNameWithABlankIsQuotedInAList() throws Exception {
        String dynamic =
                "postgresql: {parameters: {search_path: [$user, My Schema, '\"a b\"', 'c, d']}}";

        assertThat(merge("", dynamic).postgres().parameters())
                .containsEntry("search_path", "$user,\"My Schema\",\"a b\",c, d");
    }

    @Test
    void aMemberDoesNotWaitForItsOwnSlot() throws Exception {
        String own = merge("", "ttl: 30").postgres().memberName().replace('-', '_');
        String dynamic =
                "postgresql: {parameters: {synchronized_standby_slots: 'x, " + own + ", y'}}";

        assertThat(merge("", dynamic).postgres().parameters())
                .containsEntry("synchronized_standby_slots", "x, y");
    }

    @Test
    void theArchiveOfAStandbyClusterServesEveryMember() throws Exception {
        String own = "postgresql: {recovery_conf: {restore_command: own %f %p}}";

        assertThat(merge("", own).postgres().recoveryConf())
                .isEqualTo(Map.of("restore_command", "own %f %p"));
        assertThat(
                        merge("", own + "\nstandby_cluster: {restore_command: remote %f %p}")
                                .postgres()
                                .recoveryConf())
                .isEqualTo(Map.of("restore_command", "remote %f %p"));
    }

    @Test
    void recoverySettingsAmongTheParametersReplaceRecoveryConf() throws Exception {
        EffectiveConfig merged =
                merge(
                        "postgresql: {parameters: {recovery_min_apply_delay: 5min}}",
                        "postgresql: {parameters: {restore_command: own %f %p}, recovery_conf:"
                                + " {restore_command: old %f %p}}");

        assertThat(merged.postgres().recoveryConf())
                .isEqualTo(
                        Map.of("recovery_min_apply_delay", "5min", "restore_command", "own %f %p"));
        assertThat(merged.warnings())
                .anyMatch(text -> text.startsWith("postgresql.recovery_conf is ignored"));
    }

    /** Elsewhere somebody else writes them; here the configured rules must count. */
    @ParameterizedTest
    @CsvSource({
        "/data/pg/pg_hba.conf, false",
        "/data/pg/../pg//pg_hba.conf, false",
        "pg_hba.conf, false",
        "/etc/pg_hba.conf, true"
    })
    void anAccessFileAtItsDefaultPlaceCountsAsNotSet(String file, boolean set) throws Exception {
        String local = "postgresql: {parameters: {hba_file: '" + file + "'}}";
        assertThat(merge(local, "").postgres().parameters().containsKey("hba_file")).isEqualTo(set);
    }

    @Test
    void theDefaultPlaceIsFoundBehindALink(@TempDir Path directory) throws Exception {
        Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("real"));
        Path real = directory.resolve("real");
        String local =
                "postgresql: {data_dir: '%1$s', parameters: {hba_file: '%2$s/pg_hba.conf', ident_file: '%2$s/pg_ident.conf'}}"
                        .formatted(link, real);
        assertThat(merge(local, "").postgres().parameters())
                .as("before the directory exists")
                .doesNotContainKeys("hba_file", "ident_file");
        Files.createDirectory(real);
        assertThat(merge(local, "").postgres().parameters())
                .doesNotContainKeys("hba_file", "ident_file");
    }

    @Test
    void aConnectAddressWithoutPortHasThatOfListen() throws Exception {
        var listen =
                merge("postgresql: {listen: '*:5433', connect_address: 10.0.0.1}", "")
                        .postgres()
                        .listen();
        assertThat(listen.connectHost() + ":" + listen.connectPort()).isEqualTo("10.0.0.1:5433");
    }

    private static EffectiveConfig merge(String local, String dynamic) throws Exception {
        return EffectiveConfig.merge(Configs.readingWith(local).config(), Configs.tree(dynamic));
    }
}
