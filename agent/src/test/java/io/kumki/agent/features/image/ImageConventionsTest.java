package io.kumki.agent.features.image;

import static io.kumki.agent.features.image.FakeContainer.MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.check.StrictValidator;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.postgres.programs.ShellWords;
import io.kumki.config.Problem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ImageConventionsTest {

    private FakeContainer container;

    @BeforeEach
    void create(@TempDir Path root) throws IOException {
        container = FakeContainer.in(root);
    }

    @ParameterizedTest
    @EnumSource(Variable.class)
    void noNameIsIgnoredSilently(Variable variable) throws Exception {
        for (String name : variable.names) {
            assertThat(container.dryRun(name + "=some")).contains(name);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    POSTGRES_PASSWORD=secret1;PGPASSWORD=secret2 | PGPASSWORD: differs from POSTGRES_PASSWORD
                    RESET_PASSWORD=true                          | needs the new password
                    SLAVEPASSWORD=secret1                        | replicate by themselves
                    POSTGRESQL_PASSWORD=secret1                  | Use POSTGRES_USER
                    RECREATE_DATADIR=TRUE                        | no variable deletes data
                    BACKUP_ENABLED=true                          | needs a repository
                    PGDATA=~/data                                | isn't in a volume
                    POSTGRES_INITDB_WALDIR=~/wal                 | isn't in a volume
                    POSTGRES_INITDB_ARGS=--waldir /wal           | use POSTGRES_INITDB_WALDIR
                    POSTGRESQL_DATA_DIRECTORY=/x                 | use PGDATA
                    POSTGRESQL_MAX_CONNECTIONS=5                 | at least 25
                    ALLOW_IP_RANGE=10.0.0.0/33                   | must list networks
                    ALLOW_IP_RANGE=,                             | must be a list
                    EXTERNAL_ACCESS_ENABLE=flase                 | must be true or false
                    PG_AUTH_METHOD=trust                         | one of scram-sha-256
                    FORCE_SSL=TRUE;POSTGRESQL_HBA_FILE=/x        | can't be combined
                    SSL_KEY_FILE=~/kumki.yml                     | needs SSL_CERT_FILE
                    PATRONI_ENABLE=true                          | a cluster needs etcd
                    PATRONI_ENABLE=false;KUMKI_ETCD3_HOSTS=e:1   | etcd is configured too
                    KUMKI_SCOPE=s                                | variable KUMKI_ETCD3_HOSTS
                    KUMKI_ETCD3_HOTS=e:1                         | variable KUMKI_ETCD3_HOSTS
                    KUMKI_ETCD3_HOSTS=e:1                        | variable KUMKI_SCOPE
                    CITUS_ENABLE=true                            | this image has no Citus
                    CITUS_ENABLE=true;CITUS_ROLE=worker          | needs CITUS_GROUP
                    """)
    void refuses(String variables, String message) {
        assertThatThrownBy(() -> container.node(variables))
                .hasMessageContaining(message)
                .hasMessageNotContaining("secret");
    }

    @Test
    void withoutVariablesItIsOneServer() throws Exception {
        assertThat(container.node("").standalone()).isTrue();
        assertThat(
                        container
                                .load(
                                        "PATRONI_ENABLE=false;BACKUPS=false;POSTGRESQL_PORT=tcp://10.0.0.1:5432")
                                .warnings())
                .isEmpty();
        assertThat(container.node("PATRONI_ENABLE=false;KUMKI_SCOPE=s").standalone()).isTrue();
        assertThat(container.node(MEMBER).standalone()).isFalse();
        assertThat(container.node(MEMBER + "KUMKI_SCOPE=;PATRONI_ENABLE=true").scope())
                .isEqualTo("postgres-cluster");
        assertThat(StrictValidator.validate(container.load(""), true, ""))
                .extracting(Problem::path)
                .doesNotContain("etcd3");
    }

    @Test
    void ownVariablesWinAndSecretsComeFromFiles() throws Exception {
        container.write("secret", "from-file\n");
        assertThat(container.postgres("POSTGRES_PASS_FILE=~/secret").superuser().password())
                .contains("from-file");
        assertThat(
                        container
                                .postgres("PGPASSWORD=a;KUMKI_SUPERUSER_PASSWORD=b")
                                .superuser()
                                .password())
                .contains("b");
        assertThat(
                        container.dryRun(
                                "KUMKI_CONFIGURATION=tags: {nosync: true};PATRONI_WATCHDOG_MODE=required"))
                .contains(
                        "nosync: true  # KUMKI_CONFIGURATION",
                        "mode: required  # PATRONI_WATCHDOG_MODE");
    }

    @Test
    void dataOfAnotherImageIsNotPassedOver() throws Exception {
        container.write("var/lib/postgresql/17/main/PG_VERSION", "17");
        assertThatThrownBy(() -> container.node("")).hasMessageContaining("17/main to use it");
        assertThat(container.postgres("DATADIR=~/var/lib/postgresql/17/main").files().dataDir())
                .endsWithRaw(Path.of("17/main"));
    }

    @Test
    void aClosedMemberAdmitsOnlyTheReplicationRole() throws Exception {
        PostgresConfig closed =
                container.postgres(MEMBER + "EXTERNAL_ACCESS_ENABLE=false;FORCE_SSL=TRUE");
        assertThat(remote(closed))
                .containsExactly(
                        "hostssl all \"replicator\" all scram-sha-256",
                        "hostssl replication \"replicator\" all scram-sha-256");
        assertThat(closed.rewind()).isEqualTo(closed.replication());
        assertThat(remote(container.postgres("EXTERNAL_ACCESS_ENABLE=false"))).isEmpty();
    }

    @Test
    void rangeMethodAndClientCertificatesAreInEveryRemoteRule() throws Exception {
        assertThat(
                        remote(
                                container.postgres(
                                        "ALLOW_IP_RANGE=10.9.9.0/24;PG_AUTH_METHOD=md5;FORCE_SSL=1;SSL_CA_FILE=~/kumki.yml")))
                .containsExactly(
                        "hostssl all all 10.9.9.0/24 md5 clientcert=verify-ca",
                        "hostssl replication all 10.9.9.0/24 md5 clientcert=verify-ca");
    }

    private static List<String> remote(PostgresConfig config) {
        return config.pgHba().stream()
                .filter(rule -> !rule.matches("local .*|.* (127.0.0.1/32|::1/128) .*"))
                .toList();
    }

    @Test
    void parametersComeFromFilesVariablesAndArguments() throws Exception {
        container.write("settings/a.conf", "# mine\nwork_mem = 1MB\njit = off # slow\n");
        PostgresConfig config =
                container.postgres(
                        "PGSQL_WORK_MEM=2MB;KUMKI_IMAGE_ARGUMENTS=work_mem=3MB\nport=5433\n;IP_LIST=10.0.0.1;POSTGRESQL_CRON__DATABASE_NAME=app;EXTRA_CONF=wal_level=logical\\ntimezone='UTC'");
        assertThat(config.parameters())
                .containsAllEntriesOf(
                        Map.of(
                                "work_mem",
                                "3MB",
                                "jit",
                                "off",
                                "cron.database_name",
                                "app",
                                "wal_level",
                                "logical",
                                "timezone",
                                "UTC"));
        assertThat(config.listen().addresses()).isEqualTo("10.0.0.1,127.0.0.1");
        assertThat(config.listen().connectPort()).isEqualTo(5433);
    }

    @Test
    void settingsInFilesMustBeUtf8() throws Exception {
        Path file = container.write("settings/a.conf", "\ufeffsearch_path = 'café'\r\n");
        assertThat(container.postgres("").parameters()).containsEntry("search_path", "café");
        Files.writeString(file, "# café\njit = off # café\n", StandardCharsets.ISO_8859_1);
        assertThat(container.postgres("").parameters()).containsEntry("jit", "off");
        for (var charset :
                List.of(
                        StandardCharsets.ISO_8859_1,
                        StandardCharsets.UTF_16,
                        StandardCharsets.UTF_16LE)) {
            Files.writeString(file, "search_path = 'café'\n", charset);
            assertThatThrownBy(() -> container.node(""))
                    .hasMessageContainingAll("a.conf", "save it as UTF-8");
        }
    }

    @Test
    void onlyASingleServerChangesAControlledParameterByVariable() throws Exception {
        String more = "POSTGRESQL_MAX_CONNECTIONS=200";
        EffectiveConfig member = EffectiveConfig.merge(container.node(MEMBER + more), Map.of());
        assertThat(member.postgres().parameters()).containsEntry("max_connections", "100");
        assertThat(member.warnings())
                .singleElement()
                .asString()
                .contains("edit-config -p max_connections=200");
        assertThat(EffectiveConfig.merge(container.node(more), Map.of()).postgres().parameters())
                .containsEntry("max_connections", "200");
    }

    @ParameterizedTest
    @ValueSource(strings = {"memory.max", "memory/memory.limit_in_bytes"})
    void tunesFromTheLimit(String file) throws Exception {
        for (String unlimited : List.of("max", "9223372036854771712")) {
            container.write("sys/fs/cgroup/" + file, unlimited);
            assertThat(container.postgres("").parameters()).doesNotContainKey("shared_buffers");
        }
        container.write("sys/fs/cgroup/" + file, (4L << 30) + "\n");
        container.write("sys/fs/cgroup/cpu.max", "350000 100000\n");
        assertThat(container.postgres("").parameters())
                .containsAllEntriesOf(
                        Map.of(
                                "shared_buffers",
                                "1024MB",
                                "effective_cache_size",
                                "3072MB",
                                "work_mem",
                                "4MB",
                                "maintenance_work_mem",
                                "256MB",
                                "wal_buffers",
                                "30MB",
                                "max_wal_size",
                                "2GB",
                                "max_parallel_workers",
                                "4"));
        assertThat(container.dryRun(""))
                .contains("shared_buffers: 1024MB  # memory limit (4096 MB): 25 %");
        assertThat(container.postgres("PG_TUNE=false").parameters())
                .doesNotContainKey("shared_buffers");
    }

    @Test
    void everySettingOfTheUserWinsOverTuning() throws Exception {
        container.write(
                "var/lib/postgresql/data/postgresql.base.conf",
                "shared_buffers = 128MB\nwal_buffers = 1MB\n");
        NodeConfig node =
                container.node("PG_TUNE_MEMORY=1024;WAL_SIZE=5GB;EXTRA_CONF=work_mem=9MB");
        assertThat(
                        EffectiveConfig.merge(
                                        node,
                                        Map.of(
                                                "postgresql",
                                                Map.of(
                                                        "parameters",
                                                        Map.of("effective_cache_size", "7GB"))))
                                .postgres()
                                .parameters())
                .containsAllEntriesOf(
                        Map.of(
                                "shared_buffers",
                                "256MB",
                                "max_wal_size",
                                "5GB",
                                "work_mem",
                                "9MB",
                                "effective_cache_size",
                                "7GB"))
                .doesNotContainKey("wal_buffers");
    }

    @Test
    void theFirstStartKeepsOddNamesAndTheUsersOwnScript() throws Exception {
        BootstrapConfig bootstrap =
                container
                        .node(
                                "POSTGRES_DB=it's, b;POSTGRES_INITDB_ARGS=-E LATIN1 --locale='C';KUMKI_CONFIGURATION=bootstrap: {post_init: /own -x}")
                        .bootstrap();
        assertThat(ShellWords.split(bootstrap.postBootstrap().orElseThrow()))
                .endsWith("--database=it's", "--database=b", "--", "/own", "-x");
        assertThat(bootstrap.initdbOptions())
                .endsWith("--data-checksums", "--encoding=LATIN1", "--locale=C");
    }

    @Test
    void citusRolesBecomeGroups() throws Exception {
        container.write("pg/lib/citus.so", "");
        String citus = MEMBER + "CITUS_ENABLE=true;POSTGRES_DB=app;";
        assertThat(container.node(citus + "CITUS_ROLE=coordinator").citus())
                .contains(new CitusSettings(0, "app"));
        assertThat(container.node(citus + "CITUS_ROLE=worker;CITUS_GROUP=2").citus())
                .contains(new CitusSettings(2, "app"));
        assertThat(container.postgres(citus + "SHARED_PRELOAD_LIBRARIES=pg_cron").parameters())
                .containsEntry("shared_preload_libraries", "citus,pg_cron");
    }

    /** {@code -Dkumki.write-variables=true} writes the tables. */
    @Test
    void theManualListsEveryVariable() throws IOException {
        StringBuilder tables = new StringBuilder();
        for (Variable.Family family : Variable.Family.values()) {
            String title =
                    family.name().charAt(0)
                            + family.name().substring(1).toLowerCase(Locale.ROOT).replace('_', ' ');
            tables.append("\n| ").append(title).append(" | |\n|---|---|\n");
            Stream.of(Variable.values())
                    .filter(variable -> variable.family == family)
                    .forEach(variable ->
                            tables.append(
                                    "| `%s` | %s |\n"
                                            .formatted(
                                                    String.join("`, `", variable.names),
                                                    variable.meaning)));
        }
        Path file = FakeContainer.TOP.resolve("docs/reference/container-variables.md");
        String expected =
                Files.readString(file)
                        .replaceFirst(
                                "(?s)(?<=ImageConventionsTest -->\n).*(?=\n<!-- end of conventions)",
                                Matcher.quoteReplacement(tables.toString()));
        if (Boolean.getBoolean("kumki.write-variables")) {
            Files.writeString(file, expected);
        }
        assertThat(Files.readString(file)).contains(tables).isEqualTo(expected);
    }

    @Test
    void fastFailoverBringsSynchronousReplicationAndNeedsACluster() throws Exception {
        assertThat(container.dryRun(MEMBER + "FAST_FAILOVER=true"))
                .contains("fast_failover: true")
                .containsPattern("synchronous_mode: .?(on|true)");
        assertThatThrownBy(() -> container.node("FAST_FAILOVER=true"))
                .hasMessageContaining("needs a cluster;");
    }

    @Test
    void fastFailoverIsOffOnlyOnRequest() throws Exception {
        assertThat(container.node(MEMBER + "FAST_FAILOVER=false").bootstrap().dcs())
                .containsEntry("fast_failover", false);
        assertThat(container.node(MEMBER + "TIMEOUT=60").bootstrap().dcs())
                .doesNotContainKey("fast_failover");
    }
}
