package io.kumki.agent.start;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.ImageSetup.Upgrade;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.config.source.DynamicConfigCache;
import io.kumki.agent.features.backup.restore.UnconfirmedRestore;
import io.kumki.agent.features.image.ImageVolume;
import io.kumki.agent.features.upgrade.VolumeShelf;
import io.kumki.agent.features.upgrade.VolumeUpgrade;
import io.kumki.agent.host.Signals;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.VolumeLock;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.settings.AgentConfiguration;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** In the image, upgrades the volume before the agent starts. Calls block. */
public final class UpgradeAtStart {

    private static final Logger LOG = LoggerFactory.getLogger(UpgradeAtStart.class);

    private UpgradeAtStart() {}

    /** What {@link #run} would do, as comments for {@code --dry-run}. */
    public static String plan(NodeConfig node) throws IOException, RefusedConfigException {
        Upgrade asked = node.image().map(ImageSetup::upgrade).orElse(Upgrade.NONE);
        if (asked.to().isEmpty()) {
            return asked.exit() == Upgrade.Exit.ALWAYS
                    ? "# UPGRADE_ONLY: there is nothing to upgrade, so the container exits.\n"
                    : "";
        }
        Path data = dataDir(node);
        return "# Upgrade: %s goes from PostgreSQL %d to %d.\n# %s\n# Then %s.\n"
                .formatted(
                        data,
                        DataDirectories.major(data),
                        asked.to().getAsInt(),
                        VolumeUpgrade.hasRoomForCopy(data)
                                ? "The files are copied, and the old data stays until kumkictl upgrade --confirm."
                                : "There is no room for a copy, so the files are linked, and only a backup leads back.",
                        asked.exit() == Upgrade.Exit.NEVER
                                ? "the server starts"
                                : "the container exits");
    }

    /** Returns whether the agent starts afterwards. */
    public static boolean run(NodeConfig node) throws IOException, RefusedConfigException {
        if (node.image().isEmpty()) {
            return true;
        }
        Upgrade asked = node.image().get().upgrade();
        Path data = dataDir(node);
        VolumeShelf shelf = VolumeShelf.of(data);
        if (asked.to().isEmpty() && asked.exit() != Upgrade.Exit.ALWAYS && !shelf.exists()) {
            return true;
        }
        AgentConfiguration configuration = new AgentConfiguration(node, "");
        StartChecks.refuseUnfit(configuration);
        Optional<VolumeLock> lock = StartChecks.lockVolume(data);
        Cancellation stop = new Cancellation();
        Signals.on("TERM", stop::cancel);
        Signals.on("INT", stop::cancel);
        boolean upgraded;
        try {
            VolumeUpgrade upgrade = new VolumeUpgrade(configuration.postgres(), shelf, stop);
            upgraded = upgrade.resume();
            if (DataDirectories.major(data) < asked.to().orElse(0)) {
                ImageVolume.prepare(node, configuration.postgres()); // refuses a member's volume
                if (UnconfirmedRestore.existsBeside(data)) {
                    throw new IOException(
                            "the last restore isn't confirmed. Start with PG_VERSION="
                                    + DataDirectories.major(data)
                                    + ", and run kumkictl restore --confirm");
                }
                // the limits of another image's volume come from pg_control, which the upgrade
                // changes
                new DynamicConfigCache(data).write(configuration.ownDynamicConfig());
                upgrade.run(asked.to().getAsInt(), node.backup().isPresent());
                upgraded = true;
            }
        } catch (IOException | InterruptedException e) {
            throw new IOException("can't upgrade " + data + ": " + e.getMessage(), e);
        } finally {
            if (lock.isPresent()) {
                lock.get().close();
            }
        }
        // the agent installs its own handlers once it has something to stop
        Signals.on("TERM", () -> System.exit(0));
        Signals.on("INT", () -> System.exit(0));
        remind(node, shelf);
        boolean exits =
                asked.exit() == Upgrade.Exit.ALWAYS
                        || (upgraded && asked.exit() == Upgrade.Exit.AFTER_UPGRADE);
        if (exits) {
            LOG.atInfo()
                    .addKeyValue("upgraded", upgraded)
                    .log("the container exits because of UPGRADE_ONLY or START_POSTGRES");
        }
        return !exits && !stop.cancelled();
    }

    private static void remind(NodeConfig node, VolumeShelf shelf) {
        shelf.keptCopy()
                .ifPresent(copy ->
                        LOG.atWarn()
                                .addKeyValue("directory", copy)
                                .addKeyValue(
                                        "remedy",
                                        node.standalone()
                                                ? "kumkictl upgrade --confirm"
                                                : "rm -r " + shelf.files().shelf())
                                .log(
                                        "the data from before the upgrade is kept; delete it when you no longer need a way back"));
    }

    private static Path dataDir(NodeConfig node) throws RefusedConfigException {
        return EffectiveConfig.merge(node, Map.of()).postgres().files().dataDir();
    }
}
