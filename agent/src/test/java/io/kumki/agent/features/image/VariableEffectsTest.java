package io.kumki.agent.features.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.FromBackup;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.merge.ResultingConfig;
import io.kumki.agent.config.source.LocalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What each variable does to the configuration, as {@code --dry-run} shows it. */
class VariableEffectsTest {

    private FakeContainer container;

    @BeforeEach
    void create(@TempDir Path root) throws IOException {
        container = FakeContainer.in(root);
        container.write("more/a.conf", "work_mem = 7MB");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    REPLICATION_USER=copier                      | username: copier
                    POSTGRES_DBNAME=a,b                          | --database=a --database=b
                    POSTGRES_DB=a                                | listen: socket
                    POSTGRES_MULTIPLE_EXTENSIONS=hstore:1.8      | --extension=hstore:1.8
                    POSTGRES_TEMPLATE_EXTENSIONS=true            | --template
                    DEFAULT_ENCODING=LATIN1                      | encoding=LATIN1
                    DEFAULT_CTYPE=C                              | lc-ctype=C
                    WAL_SEGSIZE=32                               | wal-segsize=32
                    INITDB_EXTRA_ARGS=-g                         | allow-group-access
                    POSTGRESQL_SHARED_BUFFERS=512MB              | shared_buffers: 512MB
                    WAL_LEVEL=logical                            | wal_level: logical
                    MIN_WAL_SIZE=1GB                             | min_wal_size: 1GB
                    MAINTENANCE_WORK_MEM=9MB                     | maintenance_work_mem: 9MB
                    ARCHIVE_MODE=always;ARCHIVE_COMMAND=x        | archive_mode: always
                    ARCHIVE_COMMAND=push                         | archive_command: push
                    ARCHIVE_CLEANUP_COMMAND=clean                | archive_cleanup_command: clean
                    RESTORE_COMMAND=fetch                        | restore_command: fetch
                    EXTRA_CONF_DIR=~/more                        | work_mem: 7MB
                    PGCONFIG=~/more                         | work_mem: 7MB
                    PGCONFIG_AUTO_TUNE=true                 | shared_buffers: 16384MB
                    PGPORT=5544                             | connect_address: node1:5544
                    PGPORT=5544;POSTGRESQL_PORT=5433        | listen: 0.0.0.0:5433
                    PG_TUNE=true                                 | shared_buffers: 16384MB
                    PG_TUNE_CPUS=6                               | max_parallel_workers_per_gather: 3
                    PG_TUNE_MAX_CONNECTIONS=300                  | max_connections: 300
                    EXTERNAL_ACCESS_METHOD=password              | host all all all password
                    PASSWORD_AUTHENTICATION=md5                  | host all all all md5
                    SSL_DIR=/keys                                | ssl_key_file: /keys/server.key
                    LOG_LEVEL=debug                              | level: DEBUG
                    LOG_LEVEL=WARN                               | level: WARN
                    TIMEOUT=77                                   | pg_ctl_timeout: 77
                    PATRONI_NAME=one                             | name: one
                    PATRONI_NAMESPACE=/shops                     | namespace: /shops
                    PATRONI_WATCHDOG_DEVICE=/dev/other           | device: /dev/other
                    PATRONI_WATCHDOG_SAFETY_MARGIN=7             | safety_margin: 7
                    BACKUP_ENABLED=true;PGBACKREST_REPO1_TYPE=s3 | archive-push
                    PGBOUNCER_ENABLED=true;PGBOUNCER_POOL_MODE=session | pool_mode: session
                    PGBOUNCER_ENABLED=true;PGBOUNCER_MAX_CLIENT_CONN=77 | max_client_conn: 77
                    """)
    void isHonoured(String variables, String effect) throws Exception {
        assertThat(ResultingConfig.print(container.load(variables)).replace("'", ""))
                .contains(effect);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "REPLICATE_FROM",
                "REPLICATE_PORT",
                "SLAVEHOST",
                "SLAVEPORT",
                "SLAVEUSER",
                "PROMOTE_MASTER",
                "DESTROY_DATABASE_ON_RESTART",
                "BACKUPS",
                "BACKUP_ONLY_FILTER",
                "BACKUP_VERIFY_INTERVAL_HOURS",
                "BACKUP_VERIFY_QUERY",
                "BACKUP_VERIFY_DATABASE",
                "BACKUP_VERIFY_DIRECTORY",
                "BACKUP_VERIFY_MEMBER",
                "POSTGRES_UID",
                "POSTGRES_GID"
            })
    void endsTheStart(String name) {
        assertThatThrownBy(() -> container.node(name + "=54321")).hasMessageContaining(name);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "START_POSTGRES",
                "PG_HOST",
                "TIMESCALE_TUNING_PARAMS",
                "RUN_AS_ROOT",
                "REPLICATION",
                "SCRIPTS_LOCKFILE_DIR",
                "TIMEOUT_CHANGE_PASSWORD",
                "OPENERP_PGSQL_PASSWD",
                "CITUS_COORDINATOR_HOST",
                "CITUS_COORDINATOR_PORT",
                "CITUS_AUTO_REGISTER_WORKERS"
            })
    void onlyWarns(String name) throws Exception {
        LocalConfig config = container.load(name + "=1");
        assertThat(config.problems()).isEmpty();
        assertThat(config.warnings()).singleElement().asString().startsWith(name + " is ignored: ");
    }

    @Test
    void aMountedFileAndTheReplicationPasswordAreRead() throws Exception {
        container.write("etc/postgresql/postgresql.conf", "jit = off");
        PostgresConfig config = container.postgres("REPLICATOR_PGSQL_PASSWD=r");
        assertThat(config.parameters()).containsEntry("jit", "off");
        assertThat(config.replication().password()).contains("r");
    }

    @Test
    void theVerificationIsSetByVariables() throws Exception {
        assertThat(
                        container
                                .node(
                                        "BACKUP_ENABLED=true;PGBACKREST_REPO1_TYPE=s3;BACKUP_VERIFY_INTERVAL_HOURS=24;BACKUP_VERIFY_QUERY=SELECT true;BACKUP_VERIFY_DATABASE=shop;BACKUP_VERIFY_DIRECTORY=/scratch;BACKUP_VERIFY_MEMBER=pg-3")
                                .backup()
                                .orElseThrow()
                                .verify())
                .isEqualTo(
                        new BackupSettings.Verify(
                                Optional.of(Duration.ofDays(1)),
                                Optional.of("SELECT true"),
                                "shop",
                                Optional.of(Path.of("/scratch")),
                                Optional.of("pg-3")));
    }

    @Test
    void aClonesSourceIsSetByVariables() throws Exception {
        FromBackup from =
                container
                        .node(
                                "FROM_BACKUP_MODE=clone;FROM_BACKUP_TIME=2026-12-18 10:32:40+01;FROM_BACKUP_TIMELINE=3;FROM_BACKUP_ACCEPT_GAP=true;FROM_BACKUP_STANZA=shop;FROM_BACKUP_PATH=/live;FROM_BACKUP_CONFIG=/live.conf")
                        .bootstrap()
                        .fromBackup()
                        .orElseThrow();

        assertThat(from.isClone()).isTrue();
        assertThat(from.acceptGap()).isTrue();
        assertThat(from.time()).contains(Instant.parse("2026-12-18T09:32:40Z"));
        assertThat(from.timeline()).hasValue(3);
        assertThat(from.source().program())
                .containsExactly(
                        "pgbackrest", "--stanza=shop", "--config=/live.conf", "--repo1-path=/live");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    FROM_BACKUP_STANZA=shop | needs FROM_BACKUP_MODE
                    FROM_BACKUP_MODE=copy | one of recovery, clone
                    FROM_BACKUP_MODE=recovery | backup.enabled
                    FROM_BACKUP_MODE=recovery;FROM_BACKUP_PATH=/a | the stanza that it continues
                    FROM_BACKUP_MODE=clone;BACKUP_ENABLED=true;PGBACKREST_REPO1_TYPE=s3 | into its source
                    FROM_BACKUP_MODE=clone;FROM_BACKUP_TIME=2026-12-18 10:32:40 | with its zone
                    FROM_BACKUP_MODE=clone;FROM_BACKUP_TIMELINE=0 | FROM_BACKUP_TIMELINE
                    FROM_BACKUP_MODE=clone;FROM_BACKUP_TIME=2026-12-18 10:32Z;FROM_BACKUP_RESTORE_POINT=2026-12-18T10:32:00.123Z | remove one
                    """)
    void aMistakeInTheSourceEndsTheStart(String variables, String message) {
        assertThatThrownBy(() -> container.node(variables)).hasMessageContaining(message);
    }
}
