package io.kumki.agent.features.upgrade;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.procedure.JobRunner;
import io.kumki.agent.features.procedure.JobThread;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.upgrade.UpgradeDisk;
import io.kumki.ha.upgrade.UpgradeJob;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The jobs of an upgrade on the real data directory. */
public final class LocalUpgradeJobs implements JobRunner.Port<UpgradeJob> {
    private static final Logger LOG = LoggerFactory.getLogger(LocalUpgradeJobs.class);
    private static final int PART_BYTES = 1 << 20;
    private final Supplier<NodeConfig> node;
    private final Supplier<PostgresConfig> postgres;
    private final Download download;
    private @Nullable UpgradeWork work;
    private volatile UpgradeDisk disk = UpgradeDisk.CLEAN;

    /** Gets a {@link #part} from that member. Called on any thread; it ends by itself. */
    @FunctionalInterface
    public interface Download {
        Future<Buffer> part(Member leader, long offset);
    }

    public LocalUpgradeJobs(
            Supplier<NodeConfig> node, Supplier<PostgresConfig> postgres, Download download) {
        this.node = node;
        this.postgres = postgres;
        this.download = download;
    }

    /**
     * Must end each observation of the server, because a volume may be mounted at any time. Blocks;
     * any thread.
     */
    public synchronized void look(Path dataDir) {
        try {
            disk = UpgradeShelf.of(dataDir).look();
        } catch (IOException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.toString())
                    .log("can't read the state of the upgrade");
            // one failed read must not take a running server out of the usual rules
            if (!PostmasterPid.runsIn(dataDir)) {
                disk = new UpgradeDisk(UpgradeDisk.Stage.UNREADABLE, Optional.empty());
            }
        }
    }

    public UpgradeDisk disk() {
        return disk;
    }

    /**
     * A part of the encrypted catalogs; empty after their end, or without any. Blocks; any thread.
     */
    public Buffer part(long offset) throws IOException {
        try (FileChannel file =
                FileChannel.open(UpgradeShelf.of(postgres.get().files().dataDir()).bundle())) {
            return Buffer.buffer(
                    Channels.newInputStream(file.position(Math.min(offset, file.size())))
                            .readNBytes(PART_BYTES));
        } catch (NoSuchFileException _) {
            return Buffer.buffer();
        }
    }

    @Override
    public void start(
            UpgradeJob job, Situation s, Cancellation cancellation, Consumer<JobResult> ended) {
        if (work == null || job == UpgradeJob.CHECK) {
            work = new UpgradeWork(download);
        }
        UpgradeWork current = work;
        PostgresConfig config = postgres.get();
        boolean takesBackups = node.get().backup().isPresent();
        Path dataDir = config.files().dataDir();
        JobThread.start(
                ProcedureKind.UPGRADE.title(),
                job,
                () ->
                        perform(
                                job,
                                current,
                                new UpgradeWork.Order(
                                        s, config, UpgradeShelf.of(dataDir), cancellation),
                                takesBackups),
                result -> {
                    look(dataDir);
                    ended.accept(result);
                });
    }

    private static JobResult perform(
            UpgradeJob job, UpgradeWork work, UpgradeWork.Order order, boolean takesBackups)
            throws IOException, SQLException, InterruptedException, GeneralSecurityException {
        return switch (job) {
            case CHECK -> work.check(order, takesBackups);
            case PREPARE -> work.prepare(order);
            case HOLD -> throw new IllegalArgumentException("the driver holds the clients");
            case STOP -> work.awaitConsumers(order);
            case CONVERT -> work.convert(order);
            case LINK -> work.link(order);
            case FINISH -> UpgradeWork.finish(order);
            case INSTALL -> {
                order.shelf().install();
                yield JobResult.done("the data directory has the new version");
            }
            case KEEP -> {
                order.shelf().keep();
                yield JobResult.done("this member is the reserve");
            }
            case DISCARD -> {
                order.shelf().discard();
                yield JobResult.done("removed " + order.shelf().shelf());
            }
            case ERASE -> {
                order.shelf().erase();
                yield JobResult.done("the data directory is empty");
            }
        };
    }
}
