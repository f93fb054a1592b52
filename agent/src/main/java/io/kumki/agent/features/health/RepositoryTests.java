package io.kumki.agent.features.health;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.BackupFiles;
import io.kumki.agent.features.backup.LineKeeper;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.features.backup.WriteTrial;
import io.kumki.agent.features.backup.restore.BackupChoice;
import io.kumki.agent.features.backup.restore.BaseBackup;
import io.kumki.agent.postgres.isolated.IsolatedServer;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.health.SelfTest;
import io.kumki.health.SelfTest.Kind;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Tests the backups' repository, and changes none of its backups. Calls block. */
record RepositoryTests(PgBackRest tool) {

    List<SelfTest> readAndWrite() throws IOException {
        PgBackRest.list(tool.info());
        return List.of(
                new WriteTrial(tool).run()
                        ? SelfTest.passed(Kind.repository, "")
                        : SelfTest.failed(
                                Kind.repository,
                                "untested",
                                "only the repository's host has repo1-path"));
    }

    List<SelfTest> replay() throws IOException {
        return List.of(
                SelfTest.ended(
                        Kind.replay,
                        "",
                        IsolatedServer.tryReplay(new ServerSetup(tool.postgres()))));
    }

    /** Runs on the primary. It chooses a backup as a restore to the present would. */
    List<SelfTest> newestBackup(String systemIdentifier, int timeline) throws IOException {
        PostgresConfig postgres = tool.postgres();
        JsonNode stanza = tool.infoUpTo(timeline);
        List<BaseBackup> usable =
                BaseBackup.usable(
                        stanza,
                        systemIdentifier,
                        timeline,
                        HistoryFile.read(
                                postgres.files().dataDir(),
                                timeline,
                                postgres.memberName(),
                                ZoneOffset.UTC));
        BackupChoice choice =
                BackupChoice.before(Instant.MAX, usable, tool, stanza, BackupFiles::missing);
        Optional<String> failure =
                usable.isEmpty()
                        ? Optional.of("the repository has none that leads to the present data")
                        : choice.incomplete().stream().findFirst();
        SelfTest files =
                SelfTest.ended(
                        Kind.backup_files,
                        choice.backup().map(BaseBackup::label).orElse(""),
                        failure);
        if (choice.backup().isEmpty()) {
            return List.of(files);
        }
        BaseBackup backup = choice.backup().get();
        Optional<String> gap =
                new BackupFiles(tool, stanza, backup.label(), backup.repository()).laterGap();
        return Stream.concat(
                        Stream.of(
                                files,
                                SelfTest.ended(
                                        Kind.archive,
                                        "",
                                        gap.map(segment -> "it lacks the segment " + segment))),
                        LineKeeper.foreign(tool, timeline).stream())
                .toList();
    }
}
