package io.kumki.agent.features.backup.recover;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.FromBackup;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.features.backup.restore.BaseBackup;
import io.kumki.agent.postgres.bootstrap.BackupRepository;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.GroupStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The backups of this member's configuration, for the creation of a cluster.
 *
 * @param node called on any thread
 * @param postgres called on any thread
 * @param onRecovered gets the dynamic configuration of a backup, on the loop's context
 */
public record MemberRepository(
        Supplier<NodeConfig> node,
        Supplier<PostgresConfig> postgres,
        Consumer<Map<String, @Nullable Object>> onRecovered,
        GroupStore groups,
        LoopClock clock)
        implements BackupRepository {

    private static final Logger LOG = LoggerFactory.getLogger(MemberRepository.class);

    @Override
    public Optional<String> refusesInitdb(Cancellation cancellation) throws InterruptedException {
        while (!cancellation.cancelled()) {
            Optional<BackupSettings> own = node.get().backup();
            try {
                return own.isEmpty()
                        ? Optional.empty()
                        : new OwnStanza(own.get(), postgres.get(), OwnStanza.LIMIT)
                                .refusesInitdb(cancellation);
            } catch (IOException e) {
                LOG.atError()
                        .addKeyValue("error", e.getMessage())
                        .log(
                                "the repository can't be read and may hold this cluster's backups, so no empty database is created yet; repair it, or set backup.enabled to false");
            }
        }
        return Optional.of("the wait for the backup repository was cancelled");
    }

    @Override
    public PostgresConfig restore(FromBackup configured, Path data, Cancellation cancellation)
            throws IOException, SQLException, InterruptedException {
        PgBackRest tool = new PgBackRest(configured.source(), postgres.get(), cancellation);
        FromBackup from = UsedTarget.dropFrom(configured, tool);
        NodeConfig member = node.get();
        boolean othersRun = member.citus().isPresent() && otherGroupsRun(member.citus().get());
        FirstReplay.requirePossible(from, member.citus(), othersRun);
        if (from.isClone()) {
            requireOwnArchive(member.backup(), cancellation);
        }
        RecoveryPlan plan = RecoveryPlan.of(from, tool);
        RestoredFiles files = new RestoredFiles(data);
        Optional<Path> wal = RestoredFiles.emptyWalDirectory(member.bootstrap());
        try (ServerHome home = ServerHome.create("kumki-recover")) {
            copy(plan.backup(), tool, data);
            files.forgetSource(postgres.get().files().configBaseName());
            if (wal.isPresent()) {
                files.linkWal(wal.get());
            }
            files.takeDynamicConfiguration(from)
                    .ifPresent(values ->
                            CompletableFuture.runAsync(
                                            () -> onRecovered.accept(values), clock::execute)
                                    .join());
            String result =
                    new FirstReplay(from, plan, postgres.get(), member.citus(), othersRun)
                            .run(data, home, cancellation);
            if (!from.isClone()) {
                plan.requireUnchanged(tool);
            }
            LOG.atInfo()
                    .addKeyValue("result", result.strip())
                    .log("the backup and its WAL are restored");
        }
        return postgres.get();
    }

    private boolean otherGroupsRun(CitusSettings own) throws IOException, InterruptedException {
        try {
            return groups
                    .readGroupMembers()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get()
                    .entrySet()
                    .stream()
                    .anyMatch(group ->
                            group.getKey() != own.group() && group.getValue().leader().isPresent());
        } catch (ExecutionException e) {
            throw new IOException(
                    "can't read the other Citus groups from etcd: " + e.getMessage(), e);
        }
    }

    private static void copy(BaseBackup backup, PgBackRest tool, Path data) throws IOException {
        LOG.atInfo()
                .addKeyValue("stanza", tool.settings().stanza())
                .addKeyValue("label", backup.label())
                .addKeyValue("bytes", backup.bytes())
                .log("copying a backup for the new cluster");
        if (backup.damaged()) {
            LOG.warn(
                    "every usable backup has pages with wrong checksums; check the data with pg_amcheck");
        }
        tool.restore(backup.label(), backup.repository(), data, List.of());
    }

    /** The agent can only tell where its own command writes. */
    private void requireOwnArchive(Optional<BackupSettings> own, Cancellation cancellation)
            throws IOException, InterruptedException {
        PostgresConfig config = postgres.get();
        String command =
                Optional.ofNullable(config.parameters().get("archive_command"))
                        .or(() -> inOwnFiles(config))
                        .orElse("");
        String usual =
                own.map(backup -> backup.walCommand(config.files().dataDir(), "archive-push %p"))
                        .orElse("");
        if (!command.isEmpty() && !command.equals(usual)) {
            throw new IOException(
                    "this member has an archive_command, which could write to the clone's source; remove it, and use backup.enabled for the clone's own backups");
        }
        if (own.isPresent()) {
            new OwnStanza(own.get(), config, OwnStanza.LIMIT).requireFreeForClone(cancellation);
        }
    }

    /** The files outside the data directory don't come from the backup. */
    private static Optional<String> inOwnFiles(PostgresConfig config) {
        PostgresConfig.Files files = config.files();
        return files.customConf()
                .map(Stream::of)
                .orElseGet(() ->
                        Stream.of(
                                files.configBaseName() + ".base.conf",
                                files.configBaseName() + ".conf"))
                .map(files.configDir()::resolve)
                .filter(Files::exists)
                .findFirst()
                .map(file ->
                        Programs.run(
                                        new PgPrograms(config::files)
                                                .call(
                                                        "postgres",
                                                        "-C",
                                                        "archive_command",
                                                        "--archive_mode=on",
                                                        "--config-file=" + file)
                                                .plus(DataDirectories.options(files.dataDir())))
                                .stdout()
                                .strip());
    }
}
