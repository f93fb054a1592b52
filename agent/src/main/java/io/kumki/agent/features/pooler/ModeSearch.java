package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PoolerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Updates {@link SharedFiles} once the {@link PoolMode} is known. Until then, a running PgBouncer
 * keeps its files, and no other one starts. Calls block, and must not overlap.
 */
final class ModeSearch {

    private final Pooler.Parts parts;
    private final Path directory;
    private final SharedFiles files;
    private final Problems problems;
    private boolean forgotten;

    ModeSearch(Pooler.Parts parts, Path directory, SharedFiles files, Problems problems) {
        this.parts = parts;
        this.directory = directory;
        this.files = files;
        this.problems = problems;
    }

    /**
     * @param in has the member's own settings, which may name no mode
     */
    SharedFiles.Revision update(SharedFiles.Inputs in, SharedFiles.Usage usage) {
        problems.attempt("pgbouncer.pool_mode", () -> search(in, usage));
        return parts.mode()
                .of(in.settings())
                .map(mode -> files.update(in.with(in.settings().inMode(mode)), usage))
                .orElseGet(files::revision);
    }

    private void search(SharedFiles.Inputs in, SharedFiles.Usage usage)
            throws IOException, SQLException {
        PoolMode mode = parts.mode();
        if (mode.named(in.settings()).equals(Optional.of(PoolerSettings.SESSION))) {
            // transaction mode must not return when this setting is removed
            if (in.writable() && !forgotten) {
                try (Connection primary = SharedFiles.connect(in.postgres())) {
                    EarlierClients.forget(primary);
                }
                forgotten = true;
            }
            mode.earlierClientsFound(false);
            return;
        }
        boolean runs = in.serverStart().isPresent();
        if (mode.of(in.settings()).isEmpty() && (runs || usage.primary().isPresent())) {
            EarlierClients clients =
                    EarlierClients.of(
                            directory, parts.node().get(), in.postgres().files().dataDir());
            try (Connection server =
                    runs
                            ? SharedFiles.connect(in.postgres())
                            : files.connectTo(usage.primary().orElseThrow(), in)) {
                mode.earlierClientsFound(clients.found(server));
            }
        }
    }
}
