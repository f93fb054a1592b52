package io.kumki.agent.postgres;

import io.kumki.agent.names.HostNames;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.health.MonitoringQuery.Reading;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.RecoverySettings;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the standby follows the right upstream.
 *
 * <p>It compares the settings in force: the connection string of a running WAL receiver, or else
 * the parameter. It also compares the files that a restart would use.
 */
final class UpstreamCheck {

    private static final long LOOKUP_MILLIS = 500;

    private final ServerSetup installation;
    private final ConfigFiles files;
    private final NameAtRemote name = new NameAtRemote();
    private final AtomicReference<@Nullable StandbyTarget> written = new AtomicReference<>();

    UpstreamCheck(ServerSetup installation, ConfigFiles files) {
        this.installation = installation;
        this.files = files;
    }

    RecoverySettings settings(StandbyTarget target) throws IOException {
        SortedMap<String, String> before = files.recoverySettings();
        return UpstreamAddress.added(
                RecoverySettings.of(
                        named(target, before), installation.config(), installation.major(), before),
                target,
                before);
    }

    /** Like {@link #settings}, with the upstream's present address if that arrives in time. */
    RecoverySettings freshSettings(StandbyTarget target) throws IOException, InterruptedException {
        CountDownLatch answered = new CountDownLatch(1);
        UpstreamAddress.host(target)
                .map(HostNames::refresh)
                .orElseGet(Future::succeededFuture)
                .onComplete(_ -> answered.countDown());
        var _ = answered.await(LOOKUP_MILLIS, TimeUnit.MILLISECONDS);
        return settings(target);
    }

    void membersAre(List<MemberName> names) {
        name.membersAre(names);
    }

    private StandbyTarget named(StandbyTarget target, Map<String, String> before) {
        boolean remote =
                target.remote() || target.source() == StandbyTarget.Source.REMOTE_MEANWHILE;
        if (!remote || target.applicationName().isPresent()) {
            return target;
        }
        ConnInfo current = ConnInfo.lenient(before.getOrDefault(RecoverySettings.CONNINFO, ""));
        return new StandbyTarget(
                target.source(),
                target.upstream(),
                target.archive(),
                target.upstream()
                        .map(upstream -> name.choose(installation.config(), upstream, current)));
    }

    /** Remembers that the settings for {@code target} were written by this agent. */
    void wrote(StandbyTarget target) {
        written.set(target);
    }

    /**
     * @param reading the last observation of the running server
     */
    boolean follows(StandbyTarget target, Optional<Reading> reading) throws IOException {
        if (!DataDirectories.standbySignal(installation.dataDir())) {
            return false;
        }
        if (written.get() == null) {
            // an adopted standby gets our settings once
            return false;
        }
        if (reading.flatMap(Reading::receiverConninfo).isEmpty()) {
            UpstreamAddress.host(target).ifPresent(HostNames::refresh); // it may have moved
        }
        RecoverySettings wanted = settings(target);
        if (!wanted.values().equals(files.recoverySettings())) {
            return false;
        }
        return target.upstream().isEmpty()
                || (passFileFits(wanted)
                        && reading.map(r -> inForce(r, target.upstream().get(), wanted))
                                .orElse(true));
    }

    /** Whether a restart is needed, because a reload can't bring it into force. */
    boolean needsRestart(RecoverySettings wanted, Optional<Reading> reading) throws IOException {
        int major = installation.major();
        if (!DataDirectories.standbySignal(installation.dataDir())) {
            return true;
        }
        Map<String, String> before = files.recoverySettings();
        boolean upstreamChanges =
                changes(before, wanted, RecoverySettings.CONNINFO)
                        || changes(before, wanted, RecoverySettings.SLOT)
                        || reading.map(r -> !sameConninfo(r.setConninfo(), wanted)).orElse(false);
        return (major < 13 && upstreamChanges)
                || (major < 14 && changes(before, wanted, "restore_command"))
                || RecoverySettings.NAMES.stream()
                        .filter(name -> name.startsWith("recovery_target"))
                        .anyMatch(name -> changes(before, wanted, name));
    }

    private static boolean changes(
            Map<String, String> before, RecoverySettings wanted, String name) {
        return !before.getOrDefault(name, "").equals(wanted.values().getOrDefault(name, ""));
    }

    private boolean passFileFits(RecoverySettings wanted) {
        if (wanted.passLines().isEmpty()) {
            return true;
        }
        try {
            List<String> lines = Files.readAllLines(installation.config().files().pgpass());
            return lines.equals(wanted.passLines());
        } catch (IOException e) {
            // missing or unreadable: it must be written
            return false;
        }
    }

    private static boolean inForce(Reading reading, Upstream upstream, RecoverySettings wanted) {
        if (!sameConninfo(reading.setConninfo(), wanted)
                || !reading.setSlot().equals(upstream.slot().orElse(""))) {
            return false;
        }
        ConnInfo receiver = ConnInfo.lenient(reading.receiverConninfo().orElse(""));
        return receiver.host().map(upstream.host()::equals).orElse(true)
                && receiver.get("port").map(Integer.toString(upstream.port())::equals).orElse(true);
    }

    private static boolean sameConninfo(String inForce, RecoverySettings wanted) {
        Map<String, String> now = ConnInfo.lenient(inForce).values();
        Map<String, String> should =
                ConnInfo.lenient(wanted.values().getOrDefault(RecoverySettings.CONNINFO, ""))
                        .values();
        return should.entrySet().stream()
                .map(entry -> entry.getValue().equals(now.get(entry.getKey())))
                .collect(Collectors.reducing(true, Boolean::logicalAnd));
    }
}
