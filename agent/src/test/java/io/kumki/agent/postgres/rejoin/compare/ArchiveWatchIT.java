package io.kumki.agent.postgres.rejoin.compare;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.ha.model.StandbyTarget;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standby tells a dead archive from a slow one. */
class ArchiveWatchIT {
    @Test
    void onlyAnArchiveThatWasQuickAndHadNoLaterTimelineIsSkipped(@TempDir Path directory)
            throws Exception {
        try (ServerFixture node =
                new ServerFixture(directory, "one", Map.of("fsync", "off")).bootstrapped()) {
            Path command = Files.writeString(directory.resolve("command"), "exit 1");
            // only the agent's own questions are slow, or find a timeline
            String forAgent = "case $1 in *RECOVERY*) exit 1 ;; esac; ";
            restartAsStandby(node, "sh '" + command + "' %p");
            ServerSetup setup = new ServerSetup(node.config);
            ArchiveWatch watch = new ArchiveWatch(setup, new ConfigFiles(setup));

            Files.writeString(command, forAgent + "sleep 1.5; exit 1");
            watch.check(1);
            Files.writeString(command, forAgent + "sleep 1.5; exit 0");
            assertThat(watch.clearsPromotion(1)).as("a slow archive has a new timeline").isFalse();

            Files.writeString(command, forAgent + "exit 0");
            watch.check(1);
            Files.writeString(command, forAgent + "exec sleep 600");
            assertThat(watch.clearsPromotion(1)).as("it had one before it died").isFalse();

            Files.writeString(command, "exit 1");
            watch.check(1);
            Files.writeString(command, "exec sleep 600");
            assertThat(watch.clearsPromotion(1)).isTrue();
            expectDone(node.server.promote(LIMIT, new Cancellation()));
            assertThat(node.query("SELECT pg_read_file(pg_current_logfile())"))
                    .contains("selected new timeline ID: 2")
                    .doesNotContain("delivered nothing");
            assertThat(node.dataDir().resolve("pg_wal")).isDirectoryNotContaining("glob:**KUMKI*");
        }
    }

    private static void restartAsStandby(ServerFixture node, String restoreCommand) {
        var archive =
                new StandbyTarget.Archive(
                        Optional.of(restoreCommand), Optional.empty(), Optional.empty());
        expectDone(node.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
        expectDone(
                node.server.startAsStandby(
                        new StandbyTarget(
                                StandbyTarget.Source.ARCHIVE,
                                Optional.empty(),
                                Optional.of(archive)),
                        LIMIT,
                        new Cancellation()));
    }
}
