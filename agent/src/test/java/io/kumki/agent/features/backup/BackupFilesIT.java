package io.kumki.agent.features.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.BackupSettings.Cycle;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.restapi.BackupControl.BackupType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A file of the full backup is lost, in the layouts that pgBackRest can write. */
class BackupFilesIT {

    /** Debian 12's own version can't store blocks. */
    private static final Path NEWER = Path.of("/var/tmp/kumki-upgrade-programs/backup/pgbackrest");

    @ParameterizedTest
    @CsvSource({
        "compress-type=lz4 repo1-cipher-type=aes-256-cbc repo1-cipher-pass=x, '', .lz4",
        "compress-type=none repo1-bundle=y, --repo1-block, .pgbi"
    })
    void aLaterBackupLacksIt(String settings, String option, String ending, @TempDir Path directory)
            throws IOException {
        assumeTrue(
                Files.isExecutable(NEWER),
                "NOT TESTED: run tools/deps/fetch-upgrade-programs 17 18");
        try (ServerFixture pg = trustingServer(directory)) {
            pg.sql(
                    "CREATE TABLE public.orders AS SELECT generate_series(1, 100000) i",
                    "VACUUM FREEZE public.orders");
            PgBackRest tool = configured(pg, settings);
            tool.createStanza(Optional.empty());
            backup(tool, pg, option);
            // with blocks, the later backup has only this change of the table
            if (!option.isEmpty()) {
                pg.sql("INSERT INTO public.orders VALUES (0)");
            }
            backup(tool, pg, option);
            JsonNode stanza = tool.info();
            String full = stanza.at("/backup/0/label").asText();
            BackupFiles later =
                    new BackupFiles(tool, stanza, stanza.at("/backup/1/label").asText(), 1);
            assertThat(later.missingFile()).isEmpty();
            String table =
                    "backup/shop/"
                            + full
                            + "/pg_data/"
                            + pg.query("SELECT pg_relation_filepath('public.orders')");

            Files.delete(pg.home.resolve("repo/" + table + ending));

            assertThat(later.missingFile()).contains("the file " + table);
        }
    }

    @Test
    void aBackupOutlastsTheServersTimeOuts(@TempDir Path directory) throws IOException {
        try (ServerFixture pg = trustingServer(directory)) {
            pg.sql(
                    "ALTER SYSTEM SET idle_session_timeout = 1",
                    "ALTER SYSTEM SET statement_timeout = 1",
                    "SELECT pg_reload_conf()");
            PgBackRest tool = configured(pg, "compress-type=lz4");
            tool.createStanza(Optional.empty());

            tool.backup(BackupType.FULL, PgBackRest.Source.PRIMARY);

            assertThat(tool.info().at("/backup/0/type").asText()).isEqualTo("full");
        }
    }

    private static ServerFixture trustingServer(Path directory) throws IOException {
        ServerFixture pg =
                new ServerFixture(directory, "pg", Map.of("fsync", "off")).bootstrapped();
        Files.writeString(
                pg.dataDir().resolve("pg_hba.conf"),
                "local all all trust\nhost all all 127.0.0.1/32 trust\n");
        pg.sql("SELECT pg_reload_conf()");
        return pg;
    }

    private static void backup(PgBackRest tool, ServerFixture pg, String option) {
        List<String> program = tool.settings().program();
        ProgramRun run =
                Programs.run(
                        ProgramCall.of(List.of(NEWER.toString()))
                                .plus(program.subList(1, program.size()))
                                .plus(option.isEmpty() ? List.of() : List.of(option))
                                .plus(
                                        List.of(
                                                "--pg1-path=" + pg.dataDir(),
                                                "--pg1-port=" + pg.port,
                                                "--pg1-socket-path=" + pg.home,
                                                "--pg1-user=postgres",
                                                "--start-fast",
                                                "backup"))
                                .within(ServerFixture.LIMIT));
        assertThat(run.succeeded()).as(run.summary()).isTrue();
    }

    private static PgBackRest configured(ServerFixture pg, String settings) throws IOException {
        Path file =
                Files.writeString(
                        pg.home.resolve("pgbackrest.conf"),
                        "[global]\nrepo1-path=%1$s/repo\nlock-path=%1$s/lock\nlog-level-file=off\narchive-check=n\n"
                                        .formatted(pg.home)
                                + settings.replace(' ', '\n'));
        Cycle daily = new Cycle(1, OptionalLong.empty());
        return new PgBackRest(
                new BackupSettings(
                        "shop",
                        Optional.of(file),
                        1,
                        daily,
                        daily,
                        Optional.empty(),
                        new BackupSettings.Verify(
                                Optional.empty(),
                                Optional.empty(),
                                "postgres",
                                Optional.empty(),
                                Optional.empty()),
                        Optional.empty()),
                pg.config,
                new Cancellation());
    }
}
