package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.source.DynamicConfigCache;
import io.kumki.agent.postgres.files.ClusterLinks;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The image's upgrade from PostgreSQL 15 to 17. Each new container kills the one before. */
class VolumeUpgradeIT {

    private static final String SHELF = "pgsql_tmp.kumki-upgrade";
    private static final String ROWS =
            "SELECT left(current_setting('server_version'), 2), count(*) FROM orders";

    @TempDir Path home;

    @Test
    void aMountedDataDirectoryIsCopiedDespiteKills() throws Exception {
        try (SingleContainer db = new SingleContainer(home, SingleContainer.Mount.DATA_ONLY)) {
            Path shelf = db.data.resolve(SHELF);
            db.start("PG_VERSION=15 WAL_SEGSIZE=4 DEFAULT_ENCODING=SQL_ASCII").awaitPrimary();
            db.kumkictl("edit-config --force -p work_mem=7MB");
            db.await(
                    "the saved configuration",
                    () ->
                            Files.readString(db.data.resolve(DynamicConfigCache.FILE))
                                    .contains("7MB"));
            fill(db);
            db.sql("ALTER SYSTEM SET lock_timeout = '9s'", "CREATE EXTENSION hstore VERSION '1.7'");

            db.start("AUTO_UPGRADE=true")
                    .await("pg_upgrade's work", () -> tablespaceVersions().size() == 2);
            db.start("AUTO_UPGRADE=true")
                    .await("the exchange", () -> Files.exists(shelf.resolve("old/global")));
            assertThat(db.start("UPGRADE_ONLY=true").exits(0))
                    .contains("continuing an interrupted upgrade")
                    .doesNotContain("the upgrade needs attention");
            db.start("AUTO_UPGRADE=true START_POSTGRES=false").awaitPrimary();

            assertThat(
                            db.sql(
                                            ROWS,
                                            "SHOW work_mem",
                                            "SHOW lock_timeout",
                                            "SHOW wal_segment_size",
                                            "SHOW server_encoding",
                                            "SELECT extversion FROM pg_extension WHERE extname = 'hstore'",
                                            "SELECT count(*) FROM pg_stats WHERE tablename = 'orders'")
                                    .lines())
                    .containsExactly("17|5000", "7MB", "9s", "4MB", "SQL_ASCII", "1.8", "1");
            assertThat(db.kumkictl("list")).contains("isn't confirmed");
            assertThat(shelf.resolve("old/global/pg_control")).exists();
            db.kumkictl("upgrade --confirm --force");
            db.await("the deletion of the old data", () -> Files.notExists(shelf));
            assertThat(tablespaceVersions()).containsExactly("PG_17");
            assertThat(db.kumkictl("doctor --skip disk,backups")).doesNotContain("standby");
        }
    }

    @Test
    void aFullVolumeIsLinkedAndItsBackupsContinue() throws Exception {
        Path repository = Files.createDirectory(home.resolve("repository"));
        Path config =
                Files.writeString(
                        home.resolve("backup.conf"),
                        "[global]\nrepo1-path=%1$s\nlock-path=%1$s\nspool-path=%1$s\nlog-level-file=off\ncompress-type=none\n"
                                .formatted(repository));
        String common =
                " WAL_LEVEL=logical POSTGRES_INITDB_WALDIR=/var/lib/postgresql/wal BACKUP_ENABLED=true PGBACKREST_CONFIG="
                        + config;
        try (SingleContainer db = new SingleContainer(home, SingleContainer.Mount.VOLUME)) {
            db.start("PG_VERSION=15" + common)
                    .await("a backup", () -> db.log().contains("the backup is complete"));
            fill(db);
            db.sql("SELECT pg_create_logical_replication_slot('feed', 'test_decoding')");
            db.kill();
            try (RandomAccessFile sparse =
                    new RandomAccessFile(db.data.resolve("base/large").toFile(), "rw")) {
                sparse.setLength(home.toFile().getTotalSpace());
            }
            assertThat(db.start("AUTO_UPGRADE=true" + common, "--dry-run").exits(0))
                    .contains("from PostgreSQL 15 to 17", "the files are linked");
            assertThat(db.data.resolve(SHELF)).doesNotExist();

            db.start("AUTO_UPGRADE=true" + common)
                    .await(
                            "the links",
                            () -> Files.exists(db.data.resolve("global/pg_control.old")));
            db.start("AUTO_UPGRADE=true START_POSTGRES=false" + common).exits(0);
            assertThat(db.data.resolve("pg_replslot/feed")).exists();
            db.start(common.strip())
                    .await("a backup", () -> db.log().contains("the backup is complete"));

            assertThat(db.sql(ROWS)).isEqualTo("17|5000");
            assertThat(db.data.resolve("pg_wal")).isSymbolicLink();
            assertThat(db.data.resolve(SHELF + "/old")).doesNotExist();
            assertThat(tablespaceVersions()).containsExactly("PG_17");
            try (Stream<Path> saved = Files.walk(repository)) {
                assertThat(saved).noneMatch(file -> file.endsWith(SHELF));
            }
        }
    }

    @Test
    void anObstacleLeavesTheDataAndKumkictlUpgradesItLater() throws Exception {
        try (SingleContainer db = new SingleContainer(home, SingleContainer.Mount.VOLUME)) {
            db.start("PG_VERSION=15").awaitPrimary();
            fill(db);
            db.sql("CREATE TABLE obstacle (function regproc)");
            String wrongMap =
                    "KUMKI_CONFIGURATION={\"postgresql\":{\"pg_ident\":[\"incomplete\"]}}";
            assertThat(db.start("AUTO_UPGRADE=true " + wrongMap).exits(1))
                    .contains("pg_ident.conf, line");
            assertThat(db.start("AUTO_UPGRADE=true").exits(1))
                    .contains("public.obstacle.function", "Set PG_VERSION=15");
            assertThat(db.data.resolve(SHELF)).doesNotExist();
            db.start("PG_VERSION=15").awaitPrimary();
            db.sql("DROP TABLE obstacle");

            db.kumkictl("upgrade --to 17 --force");

            db.start("PG_VERSION=15").awaitPrimary();
            assertThat(db.sql(ROWS)).isEqualTo("17|5000");
            db.kumkictl("upgrade --confirm --force");
        }
    }

    private void fill(SingleContainer db) throws IOException {
        db.sql(
                "CREATE TABLESPACE more LOCATION '"
                        + Files.createDirectory(home.resolve("more"))
                        + "'",
                "CREATE TABLE orders TABLESPACE more AS SELECT generate_series(1, 5000) n");
    }

    private List<String> tablespaceVersions() throws IOException {
        return ClusterLinks.entries(home.resolve("more")).stream()
                .map(ClusterLinks::name)
                .filter(name -> name.startsWith("PG_"))
                .map(name -> name.substring(0, 5))
                .toList();
    }
}
