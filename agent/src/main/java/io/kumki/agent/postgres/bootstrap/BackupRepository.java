package io.kumki.agent.postgres.bootstrap;

import io.kumki.agent.config.FromBackup;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.Cancellation;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;

/** What the creation of a cluster asks of the member's backups. Calls block. */
public interface BackupRepository {

    /** Why no empty database may be created here. */
    Optional<String> refusesInitdb(Cancellation cancellation) throws InterruptedException;

    /**
     * Fills an empty directory with a cluster that is on a new timeline and was stopped cleanly.
     *
     * @return the configuration to start it with
     */
    PostgresConfig restore(FromBackup from, Path data, Cancellation cancellation)
            throws IOException, SQLException, InterruptedException;
}
