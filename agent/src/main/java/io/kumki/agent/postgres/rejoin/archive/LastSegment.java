package io.kumki.agent.postgres.rejoin.archive;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.ha.model.LocalServer.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Archives the end of the WAL: with archiving on, a clean shutdown writes its last record into a
 * segment of its own, which PostgreSQL itself never archives. A remote that reads only the archive
 * needs it to have everything.
 */
public final class LastSegment {

    private LastSegment() {}

    /** The server must be stopped. Without archiving there is nothing to do. */
    public static OperationResult archive(
            PgPrograms programs, PostgresConfig config, Cancellation cancellation)
            throws IOException {
        Optional<String> command = ServerSettings.archiveCommand(programs, config);
        if (command.isEmpty()) {
            return new OperationResult.Done("archiving is off");
        }
        Path dataDir = config.files().dataDir();
        ControlFile control = ControlFile.read(programs, dataDir);
        if (control.state() != ClusterState.SHUT_DOWN) {
            return new OperationResult.Failed("the server wasn't shut down cleanly");
        }
        int left = ReadySegments.archive(dataDir, command.get(), Optional.empty(), cancellation);
        if (left > 0) {
            return new OperationResult.Failed(left + " segments before the last one are left");
        }
        String segment =
                WalSegment.at(
                                control.timeline(),
                                control.checkpointLsn(),
                                control.number("Bytes per WAL segment"))
                        .name();
        ProgramRun run =
                ReadySegments.push(
                        dataDir, command.get(), dataDir.resolve("pg_wal").resolve(segment));
        return run.succeeded()
                ? new OperationResult.Done("archived " + segment)
                : new OperationResult.Failed(
                        "archive_command for " + segment + ": " + run.summary());
    }
}
