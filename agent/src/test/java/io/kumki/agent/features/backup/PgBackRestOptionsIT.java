package io.kumki.agent.features.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.BackupSettings.Cycle;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.WalCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the agent concludes from pgBackRest's own configuration, with two repositories. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class PgBackRestOptionsIT {

    private ServerFixture pg;

    @BeforeAll
    void createStanza(@TempDir Path directory) throws IOException {
        pg = new ServerFixture(directory, "pg", Map.of("fsync", "off")).bootstrapped();
        Files.writeString(
                pg.dataDir().resolve("pg_hba.conf"),
                "local all all trust\nhost all all 127.0.0.1/32 trust\n");
        pg.sql("SELECT pg_reload_conf()");
        configured("").createStanza(Optional.empty());
    }

    @AfterAll
    void stop() {
        pg.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    [global]                                         | 1:diff=6 1:full=2 1:full-type=count
                    [global:expire] 1:full=30 1:full-type=time       | 1:full=30 1:full-type=time
                    [shop:backup] 1:full=9                           | 1:full=9 1:full-type=count
                    1:full=2 [global:backup] 1:full=10               | 1:full=10 1:full-type=count
                    1:full=2 [global:expire] 1:full=10               | 1:full=10 1:full-type=count
                    1:archive=4                                      | 1:archive=4 1:archive-type=full
                    1:diff=3 2:diff=8                                | 1:diff=3
                    2:diff=8                                         | 1:diff=6 1:full=2 1:full-type=count
                    """)
    void theRetentionOfAnySectionReplacesTheDefaults(String lines, String expected)
            throws IOException {
        assertThat(new ConfiguredRetention(configured(lines)).expiryOptions())
                .containsExactly(
                        expected.replaceAll("(\\d):", "--repo$1-retention-").split(" ", -1));
    }

    @Test
    void nothingExpiresIfOneCommandCountsDaysAndTheOtherBackups() {
        assertThatThrownBy(() -> configured("1:full=2 [global:expire] 1:full-type=time").expire())
                .hasMessageContaining("repo1-retention-full-type differs");
    }

    @Test
    void onlyTheRepositoryThatGetsTheBackupsCounts() throws IOException {
        PgBackRest tool = configured("");
        ProgramRun toSecond =
                Programs.run(
                        ProgramCall.of(tool.settings().program())
                                .plus(
                                        List.of(
                                                "--pg1-path=" + pg.dataDir(),
                                                "--pg1-port=" + pg.port,
                                                "--pg1-socket-path=" + pg.home,
                                                "--pg1-user=postgres",
                                                "--repo=2",
                                                "--start-fast",
                                                "backup"))
                                .within(ServerFixture.LIMIT));

        assertThat(toSecond.succeeded()).as(toSecond.summary()).isTrue();
        assertThat(tool.list()).isEmpty();
    }

    @Test
    void theAgentsPushIsNeitherQueuedNorDropped() throws IOException {
        PgBackRest tool =
                configured("archive-async=y archive-push-queue-max=1 log-level-stderr=off");
        Path file = Files.writeString(pg.dataDir().resolve("pg_wal/00000009.history"), "history");
        Files.writeString(file.resolveSibling("archive_status/00000009.history.ready"), "");
        Files.writeString(file.resolveSibling("archive_status/00000008.history.ready"), "");
        BackupSettings settings = tool.settings();

        ProgramRun push =
                Programs.run(
                        WalCommand.archiving(
                                settings.walCommand(pg.dataDir(), "archive-push %p"),
                                file,
                                pg.dataDir()));
        ProgramRun get =
                Programs.run(
                        WalCommand.call(
                                settings.walCommand(pg.dataDir(), "archive-get %f %p"),
                                "00000009.history",
                                "pg_wal/fetched",
                                pg.dataDir()));

        assertThat(file.resolveSibling("fetched"))
                .as(push.output() + get.output())
                .hasContent("history");
    }

    @Test
    void readsTheValuesThatNewerVersionsListForEachRepository() {
        String help = "Text.\n\ncurrent:\n  repo1: 4\n  repo3: 7\n\ndefault:\n  repo2: 1\n";

        assertThat(ConfiguredRetention.currentIn(help)).contains("4");
        assertThat(ConfiguredRetention.currentIn(help.replace("repo1", "repo2"))).isEmpty();
    }

    /**
     * @param lines separated by blanks; {@code 1:} is short for {@code repo1-retention-}
     */
    private PgBackRest configured(String lines) throws IOException {
        Path file = pg.home.resolve("pgbackrest.conf");
        Files.writeString(
                file,
                """
                [global]
                repo1-path=%1$s/repo1
                repo2-path=%1$s/repo2
                repo2-bundle=y
                lock-path=%1$s/lock
                log-level-file=off
                compress-type=none
                archive-check=n
                """
                                .formatted(pg.home)
                        + lines.replaceAll("(\\d):", "repo$1-retention-").replace(' ', '\n'));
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
