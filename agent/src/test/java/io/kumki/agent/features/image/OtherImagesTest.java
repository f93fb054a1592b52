package io.kumki.agent.features.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The mounts and defaults that users of other images rely on. */
class OtherImagesTest {

    private static final String DATA = "var/lib/postgresql/data/";

    private FakeContainer container;

    @BeforeEach
    void create(@TempDir Path root) throws IOException {
        container = FakeContainer.in(root);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    usr/local/pgsql/data/PG_VERSION    | A=1                               | Set PGDATA=
                    var/lib/postgresql/15/PG_VERSION   | A=1                               | Set PGDATA=
                    usr/local/pgsql/config/pg_hba.conf | A=1                               | postgresql.pg_hba
                    own/postgresql.conf                | PGCONFIG=~/own                    | NAME = VALUE
                    keys/fullchain.pem                 | SSL_DIR=~/keys                    | privkey.pem
                    ssl_certificates/privkey.pem       | A=1                               | fullchain.pem
                    none                               | PGCONFIG=~/missing                | mount one there
                    none                               | ARCHIVE_MODE=on                   | /opt/archivedir
                    none                               | POSTGRES_CLI_ARGS=--dry-run       | AUTO_UPGRADE
                    none                               | PGPORT=99999                      | PGPORT
                    none                               | PG_TUNE=1;PGCONFIG_AUTO_TUNE=0    | differs
                    none                               | DEFAULT_COLLATION=xx_ID.utf8      | LOCALES
                    none                               | POSTGRES_INITDB_ARGS=--locale xx  | LOCALES
                    """)
    void aFirstStartIsRefusedAndALaterOneWarns(String file, String variables, String remedy)
            throws Exception {
        container.write(file, "15");
        assertThat(container.load(variables).problems().toString()).contains(remedy);

        container.write(DATA + "PG_VERSION", "17");

        assertThat(NodeConfigReader.read(container.load(variables)).warnings().toString())
                .contains(remedy);
    }

    @ParameterizedTest
    @CsvSource({
        "a member, scope: postgres-cluster",
        "a member that coordinates, group: 0",
        "a member of a worker group, group: 1",
        "the superuser docker and the database gis, --database=gis"
    })
    void theManualsTranslationsWork(String example, String result) throws Exception {
        container.write("pg/lib/citus.so", "");
        String[] cells =
                Files.readString(FakeContainer.TOP.resolve("docs/reference/container-details.md"))
                        .replace("`", "")
                        .lines()
                        .filter(line -> line.startsWith("| " + example + " |"))
                        .findFirst()
                        .orElseThrow()
                        .replace(' ', ';')
                        .split("\\|", -1);
        String variables = cells[2] + cells[3];
        if (example.startsWith("a member")) {
            assertThat(container.load(cells[2]).problems().toString())
                    .containsPattern("KUMKI_ETCD3_HOSTS|CITUS_GROUP");
            variables += "KUMKI_ETCD3_HOSTS=e:1;POSTGRES_PASSWORD=p;REPLICATION_PASS=r";
        }

        assertThat(container.load(variables).problems()).isEmpty();
        assertThat(container.dryRun(variables)).contains(result);
    }

    @Test
    void anotherImagesStanzaIsNamedUntilOneIsChosen() throws Exception {
        String backups =
                "BACKUP_ENABLED=true;PGBACKREST_CONFIG=~/conf;PGBACKREST_REPO1_PATH=~/repo;";
        assertThat(container.load(backups).warnings()).isEmpty();
        container.write("repo/backup/default/backup.info", "");

        assertThat(container.load(backups).warnings().toString()).contains("PGBACKREST_STANZA");
        assertThat(container.load(backups + "PGBACKREST_STANZA=default").warnings()).isEmpty();
        assertThat(
                        container
                                .node(backups + "PGBACKREST_STANZA=default")
                                .backup()
                                .orElseThrow()
                                .stanza())
                .isEqualTo("default");
    }

    @Test
    void anEmptyVolumeOfAnotherImageNeedsPgdata() throws Exception {
        mount("usr/local/pgsql/data");
        assertThat(container.load("").problems().toString()).contains("Set PGDATA=");
        assertThat(container.load("PGDATA=~/usr/local/pgsql/data").problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "var/lib/postgresql/9.3/main",
                "var/lib/postgresql/18/docker",
                "var/lib/postgres",
                "var/lib/pgsql/data",
                "bitnami/postgresql"
            })
    void anUnusedVolumeIsNamedWithItsVariable(String place) throws Exception {
        mount(place);
        String variable = "PGDATA=" + container.root().resolve(place);

        assertThat(container.load("").problems()).isEmpty();
        assertThat(container.load("").warnings().toString()).contains(variable);
        assertThat(container.load(variable).problems()).isEmpty();
        assertThat(container.load(variable).warnings()).isEmpty();

        container.write(place + "/data/PG_VERSION", "17");
        assertThat(container.load("").problems().toString()).contains(variable + "/data");
    }

    @Test
    void theVariablesOfWalGAreNamedWithoutTheirValues() throws Exception {
        assertThat(
                        container
                                .load("WALG_S3_PREFIX=s3://a;WALG_PGP_KEY=hidden")
                                .warnings()
                                .toString())
                .contains("WALG_PGP_KEY, WALG_S3_PREFIX", "make no backups", "BACKUP_ENABLED")
                .doesNotContain("hidden");
        assertThat(container.load("WALG_ENABLED=false").warnings()).isEmpty();
    }

    @Test
    void theArchiveCommandRepeatsButNeverReplaces() throws Exception {
        mount("opt/archivedir");
        Path segment = container.write("segment", "first");
        String command =
                container
                        .postgres("ARCHIVE_MODE=on")
                        .parameters()
                        .getOrDefault("archive_command", "");
        ProcessBuilder archive =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                command.replace("%p", segment.toString()).replace("%f", "1"))
                        .directory(container.root().toFile());
        container.write("PG_VERSION", "17\n");

        assertThat(archive.start().waitFor()).isZero();
        assertThat(archive.start().waitFor()).isZero();
        container.write("segment", "other");
        assertThat(archive.start().waitFor()).isNotZero();
        assertThat(container.root().resolve("opt/archivedir/17/1")).hasContent("first");
        container.write("PG_VERSION", "18\n");
        assertThat(archive.start().waitFor()).isZero();
    }

    @Test
    void pgportOverridesNeitherAnExplicitPortNorThatOfAVolume() throws Exception {
        assertThat(container.postgres("PGPORT=5544;EXTRA_CONF=port = 5432").listen().port())
                .isEqualTo(5432);
        container.write(DATA + "PG_VERSION", "17");
        container.write(DATA + "postgresql.conf", "port = '5433'");
        assertThat(container.postgres("PGPORT=5544").listen().port()).isEqualTo(5433);
        assertThat(container.load("PGPORT=5544").warnings().toString())
                .contains("POSTGRESQL_PORT=5544");
        assertThat(container.postgres("PGPORT=5544;POSTGRESQL_PORT=5544").listen().port())
                .isEqualTo(5544);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "FORCE_SSL=true", "SSL_DIR=~/ssl_certificates"})
    void mountedCertificatesAreServed(String variables) throws Exception {
        Path chain = container.write("ssl_certificates/fullchain.pem", "");
        Files.setAttribute(container.write("ssl_certificates/privkey.pem", ""), "unix:mode", 0600);
        assertThat(container.postgres(variables).parameters())
                .containsEntry("ssl", "on")
                .containsEntry("ssl_cert_file", chain.toString());
    }

    @Test
    void tlsIsOfferedUnlessTheUserConfiguresIt() throws Exception {
        assertThat(container.postgres("").parameters())
                .containsEntry("ssl", "on")
                .containsKey("ssl_key_file");
        assertThat(container.postgres("POSTGRESQL_SSL=off").parameters())
                .doesNotContainKey("ssl_key_file");
        assertThat(container.postgres("POSTGRESQL_HBA_FILE=/own").parameters())
                .doesNotContainKey("ssl");
        assertThat(
                        EffectiveConfig.merge(
                                        container.node(""),
                                        Map.of(
                                                "postgresql",
                                                Map.of("parameters", Map.of("ssl", "on"))))
                                .postgres()
                                .parameters())
                .doesNotContainKey("ssl_key_file");
        container.write(DATA + "postgresql.auto.conf", "ssl = on");
        assertThat(container.postgres("").parameters()).doesNotContainKey("ssl_key_file");
    }

    @Test
    void thePostgisVariantHasDefaults() throws Exception {
        container.write("opt/kumki/image/postgis", "");
        container.write("17/lib/pg_cron.so", "");
        assertThat(container.dryRun("KUMKI_IMAGE_BIN_DIR=~/17/bin"))
                .contains("--extension=pgrouting", "pg_cron", "GTiff");
        assertThat(container.dryRun("POSTGRES_MULTIPLE_EXTENSIONS=postgis"))
                .doesNotContain("pgrouting");
    }

    @Test
    void installedOutputPluginsAreAllowedIfTheServerHasThatList() throws Exception {
        String image = "KUMKI_IMAGE_BIN_DIR=~/17/bin;";
        String list = "output_plugin_libraries";
        container.write("17/lib/wal2json.so", "");
        container.write("17/lib/citus.so", "");
        container.write("usr/share/postgresql/17/postgresql.conf.sample", "#work_mem = 4MB");
        assertThat(container.postgres(image).parameters()).doesNotContainKey(list);

        container.write("usr/share/postgresql/17/postgresql.conf.sample", "#" + list + " = ''");
        assertThat(container.postgres(image).parameters())
                .containsEntry(list, "pgoutput, test_decoding, wal2json, citus");
        assertThat(
                        container
                                .postgres(image + "POSTGRESQL_OUTPUT_PLUGIN_LIBRARIES=pgoutput")
                                .parameters())
                .containsEntry(list, "pgoutput");
    }

    private void mount(String directory) throws IOException {
        Files.createDirectories(container.root().resolve(directory));
        container.write("proc/self/mountinfo", "3 1 8:1 /w ~/" + directory + " rw\n");
    }
}
