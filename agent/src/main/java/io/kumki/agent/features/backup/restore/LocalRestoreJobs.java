package io.kumki.agent.features.backup.restore;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.procedure.JobThread;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.restore.RestoreFacts.Disk;
import io.kumki.ha.restore.RestoreFacts.Job;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Runs each job of a restore on a thread of its own, and logs its result. */
public final class LocalRestoreJobs implements RestoreJobs {

    private static final Logger LOG = LoggerFactory.getLogger(LocalRestoreJobs.class);

    private final Supplier<NodeConfig> node;
    private final Supplier<PostgresConfig> postgres;
    private volatile Optional<Disk> disk = Optional.empty();

    public LocalRestoreJobs(Supplier<NodeConfig> node, Supplier<PostgresConfig> postgres) {
        this.node = node;
        this.postgres = postgres;
    }

    /**
     * Must end each observation of the server, because a volume may be mounted at any time. Blocks;
     * any thread.
     */
    public synchronized void look(Path dataDir) {
        try {
            disk = Optional.of(DataShelf.of(dataDir).look());
        } catch (IOException | UncheckedIOException e) {
            // the observation of the server reports an unreadable directory
            LOG.atDebug()
                    .addKeyValue("error", e.toString())
                    .log("can't read the generation of the data directory");
            disk = Optional.empty();
        }
    }

    @Override
    public Optional<Disk> disk() {
        return disk;
    }

    @Override
    public void start(
            Job job,
            Situation s,
            Cancellation cancellation,
            Consumer<String> progress,
            Consumer<JobResult> ended) {
        RestoreWork work = new RestoreWork(s, node.get(), postgres.get(), cancellation, progress);
        JobThread.start(
                "restore",
                job,
                () -> JobResult.done(work.perform(job)),
                result -> {
                    look(work.postgres().files().dataDir());
                    ended.accept(result);
                },
                () -> job == Job.CHECK || cancellation.cancelled() ? Level.WARN : Level.ERROR);
    }
}
