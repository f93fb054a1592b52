package io.kumki.agent.features.upgrade;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.UpgradePlans;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.upgrade.UpgradeDisk;
import io.kumki.ha.upgrade.UpgradeValues;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import javax.crypto.SecretKey;

/**
 * This member's jobs for one run, and what they pass on to each other in memory. One runs at a
 * time. Calls block.
 */
final class UpgradeWork {
    private static final String DIGEST = "digest";
    private static final String WARNINGS = "warnings";
    private static final String PUBLIC_KEY = "public_key/";
    private static final String WRAPPED_KEY = "wrapped_key/";
    private final LocalUpgradeJobs.Download download;
    private Optional<OldCluster> old = Optional.empty();
    private Optional<KeyPair> keys = Optional.empty();
    private Optional<CarriedSlots> slots = Optional.empty();
    private boolean restoresPoolerLogins;
    private boolean invalidatesIndexes;

    /** The most that the configuration keeps for a stopped standby. */
    private long keptWalBytes;

    /** What a job starts with. */
    record Order(
            Situation s, PostgresConfig config, UpgradeShelf shelf, Cancellation cancellation) {
        ProcedureRun run() {
            return s.cluster().procedures().run().orElseThrow();
        }

        int major() {
            return UpgradeValues.number(run(), UpgradePlans.TO);
        }

        boolean leads() {
            return UpgradeValues.converts(s, run());
        }

        Queries server() {
            return new Queries(PgConnections.Target.local(config, "upgrade"));
        }
    }

    UpgradeWork(LocalUpgradeJobs.Download download) {
        this.download = download;
    }

    JobResult check(Order order, boolean takesBackups)
            throws IOException, SQLException, InterruptedException {
        if (!order.leads()) {
            part(order, 0); // shows that the leader's REST API admits this member
        }
        return new UpgradeCheck(order).run(takesBackups);
    }

    JobResult prepare(Order order)
            throws IOException, SQLException, InterruptedException, GeneralSecurityException {
        old = Optional.of(OldCluster.read(order.server()));
        restoresPoolerLogins = PoolerLogins.needed(order.server());
        invalidatesIndexes = textIndexes(order).possibleIn(order.server());
        keys = Optional.of(TransferKeys.pair());
        order.shelf.open();
        keptWalBytes =
                Long.parseLong(
                        order.server()
                                .column(
                                        "SELECT coalesce(max(setting::bigint << 20), "
                                                + (order.config.useSlots() ? Long.MAX_VALUE : 0)
                                                + ") FROM pg_settings WHERE setting <> '-1' AND name = '"
                                                + (order.config.useSlots()
                                                        ? "max_slot_wal_keep_size"
                                                        : "wal_keep_size")
                                                + "'")
                                .getFirst());
        if (order.leads()) {
            try (Sandbox sandbox = sandbox(order)) {
                sandbox.initdb(old.get(), order.major(), order.shelf.next());
            }
        }
        // the second one writes what clients changed during the first, which keeps the stop short
        order.server().execute("CHECKPOINT; CHECKPOINT");
        return new JobResult(
                true, "", Map.of(PUBLIC_KEY + order.s.me(), TransferKeys.publicText(keys.get())));
    }

    JobResult awaitConsumers(Order order) throws IOException, SQLException, InterruptedException {
        slots =
                Optional.of(
                        CarriedSlots.drained(
                                order.server(), old.orElseThrow().major(), order.cancellation));
        return JobResult.done("");
    }

    JobResult convert(Order order) throws IOException, SQLException, GeneralSecurityException {
        UpgradeShelf shelf = order.shelf;
        mustEndAtCheckpoint(order);
        mustBeArchived(order);
        shelf.touch(order.major());
        List<String> warnings;
        try (Sandbox sandbox = sandbox(order)) {
            slots.orElseThrow().verifyDrained(sandbox, shelf.live());
            warnings =
                    new ArrayList<>(PgUpgrade.run(sandbox, shelf.live(), shelf.next(), "--link"));
            if (invalidatesIndexes) {
                textIndexes(order).invalidate(sandbox, shelf.next());
            }
            if (restoresPoolerLogins) {
                warnings.addAll(PoolerLogins.restore(sandbox, shelf.next(), order.major()));
            }
            slots.orElseThrow().create(sandbox, shelf.next());
        }
        ControlFile control = control(order, shelf.next());
        long spareWal = Files.getFileStore(shelf.live().resolve("pg_wal")).getUsableSpace() / 2;
        Map<String, String> values =
                new TreeMap<>(
                        Map.of(
                                UpgradeValues.FROM,
                                Integer.toString(old.orElseThrow().major()),
                                UpgradeValues.NEW_IDENTIFIER,
                                control.systemIdentifier(),
                                UpgradeValues.NEW_CHECKPOINT,
                                control.checkpointLsn().toString(),
                                UpgradeValues.WAL_KEPT_UNTIL,
                                new Lsn(
                                                control.checkpointLsn().bytes()
                                                        + Math.min(spareWal, keptWalBytes))
                                        .toString()));
        values.put(WARNINGS, String.join("\n", warnings));
        if (order.run().reports().size() > 1) {
            pack(order, values);
        }
        return new JobResult(true, "", values);
    }

    private TextIndexes textIndexes(Order order) {
        return new TextIndexes(old.orElseThrow().major(), order.major());
    }

    private static void pack(Order order, Map<String, String> values)
            throws IOException, GeneralSecurityException {
        SecretKey key = TransferKeys.oneTimeKey();
        BundleWriter.write(order.shelf, key);
        values.put(DIGEST, BundleWriter.digest(order.shelf.bundle()));
        for (MemberName member : order.run().reports().keySet()) {
            values.put(
                    WRAPPED_KEY + member,
                    TransferKeys.wrap(key, UpgradeValues.text(order.run(), PUBLIC_KEY + member)));
        }
    }

    JobResult link(Order order) throws IOException, InterruptedException, GeneralSecurityException {
        String text = order.leads() ? "" : linkStandby(order);
        ControlFile control = control(order, order.shelf.next());
        if (!control.systemIdentifier()
                .equals(UpgradeValues.text(order.run(), UpgradeValues.NEW_IDENTIFIER))) {
            throw new IOException(
                    order.shelf.next() + " has another system identifier than etcd shows");
        }
        try (Sandbox sandbox = sandbox(order)) {
            sandbox.sync(order.shelf.next());
        }
        order.shelf.complete(
                new UpgradeDisk.Linked(
                        control.systemIdentifier(),
                        UpgradeValues.lsn(order.run(), UpgradeValues.OLD_CHECKPOINT)));
        return JobResult.done(text);
    }

    /** Runs on any leader, also after a restart of its agent. */
    static JobResult finish(Order order) throws SQLException {
        List<String> left =
                AfterUpgrade.run(
                        order.server(),
                        UpgradeValues.number(order.run(), UpgradeValues.FROM),
                        order.major());
        return JobResult.done(
                (UpgradeValues.text(order.run(), WARNINGS) + "\n" + String.join("\n", left))
                        .strip());
    }

    private String linkStandby(Order order)
            throws IOException, InterruptedException, GeneralSecurityException {
        long size = 0;
        try (OutputStream out = Files.newOutputStream(order.shelf.bundle())) {
            for (byte[] part = part(order, 0);
                    part.length > 0 && !order.cancellation.cancelled();
                    part = part(order, size)) {
                out.write(part);
                size += part.length;
                order.cancellation.progressed();
            }
        }
        mustEndAtCheckpoint(order);
        order.shelf.touch(order.major());
        int relations =
                BundleReader.read(
                        order.shelf,
                        UpgradeValues.text(order.run(), DIGEST),
                        TransferKeys.unwrap(
                                UpgradeValues.text(order.run(), WRAPPED_KEY + order.s.me()),
                                keys.orElseThrow()),
                        order.cancellation::progressed);
        DataFormat.mustMatch(order.config, order.shelf.live(), order.shelf.next());
        return "received " + (size >> 10) + " KiB, and linked " + relations + " relations";
    }

    private byte[] part(Order order, long offset) throws IOException, InterruptedException {
        Member leader =
                order.s
                        .cluster()
                        .leaderMember()
                        .filter(member -> member.addresses().apiUrl().isPresent())
                        .orElseThrow(() -> new IOException("the leader has no REST address"));
        try {
            return download.part(leader, offset)
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get()
                    .getBytes();
        } catch (ExecutionException e) {
            throw new IOException("can't get the catalogs from the leader: " + e.getMessage(), e);
        }
    }

    private static void mustEndAtCheckpoint(Order order) throws IOException {
        if (!control(order, order.shelf.live())
                .checkpointLsn()
                .equals(UpgradeValues.lsn(order.run(), UpgradeValues.OLD_CHECKPOINT))) {
            throw new IOException("the server has run since it was stopped for the upgrade");
        }
    }

    /** The old WAL is deleted with the old directory. */
    private static void mustBeArchived(Order order) throws IOException {
        boolean waiting =
                ClusterLinks.entries(order.shelf.live().resolve("pg_wal/archive_status")).stream()
                        .anyMatch(file -> file.toString().endsWith(".ready"));
        if (waiting
                && ServerSettings.archiveCommand(new PgPrograms(order.config::files), order.config)
                        .isPresent()) {
            throw new IOException("the last WAL wasn't archived. See PostgreSQL's log");
        }
    }

    private static ControlFile control(Order order, Path data) throws IOException {
        return ControlFile.read(
                new PgPrograms(order.config::files).forMajor(DataDirectories.major(data)), data);
    }

    private Sandbox sandbox(Order order) throws IOException {
        return new Sandbox(
                order.config, order.shelf, old.orElseThrow().superuser(), order.cancellation);
    }
}
