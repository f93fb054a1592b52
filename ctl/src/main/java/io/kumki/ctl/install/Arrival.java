package io.kumki.ctl.install;

import io.kumki.common.tls.ServedChain;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.system.EtcdServers;
import io.kumki.ctl.install.system.ServiceWatch;
import io.kumki.ctl.install.system.SystemdUnit;
import io.kumki.ctl.install.update.MemberUpdate;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.ClientFiles;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Roster;
import io.kumki.health.Readiness;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;

/** Waits until an installed machine does its work, and says how far it is. */
public final class Arrival {

    private static final Duration RELOAD_LIMIT = Duration.ofSeconds(30);

    /** A member's key ends with its lease, after 30 s by default. */
    private static final Duration LEASE_LIMIT = Duration.ofSeconds(60);

    private final Session session;
    private final Bundle bundle;
    private final ServiceWatch services;

    public Arrival(Session caller, Bundle bundle) {
        this.session = caller.withConfig(MachineFiles.NODE);
        this.bundle = bundle;
        services = new ServiceWatch(SystemdUnit.of(bundle.machine()));
    }

    /**
     * After a first installation. Other machines or a long copy may be missing, which isn't a
     * failure.
     */
    public void awaitMember(Duration limit, boolean recovers) {
        List<String> missing = missingMachines();
        if (missing.isEmpty()) {
            try (ClusterAccess cluster =
                    session.open(bundle.cluster().name(), bundle.machine().group())) {
                Optional<String> obstacle =
                        Waiting.until(
                                session,
                                limit,
                                () -> services.startingFirst().or(() -> obstacle(cluster)));
                obstacle.ifPresent(_ -> services.requireNoEarlierFailure());
                if (recovers && obstacle.isPresent() && etcdOutlivesMachines(bundle)) {
                    requireNoLostCluster(cluster.read());
                }
                print(
                        obstacle.map(text ->
                                        "Not ready yet: "
                                                + text
                                                + ". Follow it with kumkictl wait, or journalctl -f -u kumki -u etcd.")
                                .orElseGet(() -> ready(cluster.read())));
                forgetRetired(cluster);
            }
        } else {
            print(waitingFor(missing));
        }
        try {
            MemberUpdate.here(session, bundle).changeCluster();
        } catch (IOException e) {
            throw new CtlException("can't change " + MachineFiles.NODE + ": " + Disk.reason(e), e);
        }
        printConnection();
    }

    /**
     * After a later installation. It doesn't need the other machines, whose certificates may have
     * expired.
     */
    public void awaitCertificates(Duration limit) {
        Optional<String> stopped = services.stopped();
        if (stopped.isPresent()) {
            print(stopped.get());
            return;
        }
        List<String> missing = missingMachines();
        if (!missing.isEmpty()) {
            print(waitingFor(missing));
            return;
        }
        AtomicBoolean starting = new AtomicBoolean();
        Optional<String> obstacle =
                Waiting.until(
                        session,
                        Collections.min(List.of(limit, RELOAD_LIMIT)),
                        () -> {
                            Optional<String> service = services.starting();
                            starting.set(service.isPresent());
                            return service.or(this::oldCertificate);
                        });
        print(renewalResult(obstacle, limit.isZero() || starting.get()));
    }

    /** A service that is starting isn't a failure: after expiry, it needs a second machine. */
    static String renewalResult(Optional<String> obstacle, boolean tooEarly) {
        if (obstacle.isEmpty()) {
            return "The agent uses this bundle's certificates.";
        }
        if (!tooEarly) {
            throw new CtlException(
                    "the certificates are installed, but "
                            + obstacle.get()
                            + ". See journalctl -u kumki");
        }
        return "Not in use yet: "
                + obstacle.get()
                + ". After expiry, continue with the other machines. Otherwise see journalctl -u kumki -u etcd.";
    }

    /** While a machine restores the backup, etcd has no system identifier yet. */
    private void requireNoLostCluster(ClusterView view) {
        if (view.leader().isEmpty() && view.systemIdentifier().isPresent()) {
            throw new CtlException(leaderless(bundle));
        }
    }

    /** Whether etcd may still have a cluster or Citus group that has lost all its machines. */
    static boolean etcdOutlivesMachines(Bundle bundle) {
        return bundle.citus().isPresent() || !bundle.cluster().layout().externalEtcd().isEmpty();
    }

    static String leaderless(Bundle bundle) {
        OptionalInt group = bundle.machine().group();
        return "etcd has %s without a leader, so this machine starts no recovery. If all old machines are lost for good, and no new one is recovering, run this on an installed machine: kumkictl remove %s%s"
                .formatted(
                        bundle.clusterOrGroup(),
                        bundle.cluster().name(),
                        group.isPresent() ? " --group " + group.getAsInt() : "");
    }

    private String ready(ClusterView view) {
        OptionalInt group = bundle.machine().group();
        return "%s is ready. The leader%s is %s, and the members so far are %s."
                .formatted(
                        bundle.machine().name(),
                        group.isPresent() ? " of group " + group.getAsInt() : "",
                        view.leader().map(MemberName::value).orElse("changing"),
                        view.members().keySet());
    }

    /**
     * Removes retired members from the roster. Otherwise the cluster would report a replaced
     * machine as missing.
     */
    private void forgetRetired(ClusterAccess cluster) {
        Layout layout = bundle.cluster().layout();
        Set<MemberName> retired = new TreeSet<>();
        layout.retired().forEach(machine -> retired.add(new MemberName(machine.name())));
        layout.machinesOf(bundle.machine().group())
                .forEach(machine -> retired.remove(new MemberName(machine.name())));
        if (!retired.isEmpty()) {
            Waiting.until(session, LEASE_LIMIT, () -> forget(cluster, retired))
                    .ifPresent(reason ->
                            print(
                                    "A retired member isn't forgotten yet: "
                                            + reason
                                            + ". When it has stopped, run: kumkictl forget NAME"));
        }
    }

    private static Optional<String> forget(ClusterAccess cluster, Set<MemberName> retired) {
        try {
            Optional<MemberName> present =
                    cluster.read().members().keySet().stream()
                            .filter(retired::contains)
                            .findFirst();
            if (present.isPresent()) {
                return Optional.of(present.get() + " is still a member");
            }
            Roster roster = cluster.await(cluster.store().readRoster());
            return cluster.write(cluster.store().putRoster(roster.without(retired)))
                            instanceof WriteOutcome.Applied
                    ? Optional.empty()
                    : Optional.of("etcd refused the change");
        } catch (CtlException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private List<String> missingMachines() {
        return new EtcdServers(bundle, MachineFiles.TLS).missingForQuorum(bundle.machine()::equals);
    }

    static String waitingFor(List<String> missing) {
        return "Waiting for "
                + String.join(" and ", missing)
                + ". The cluster starts by itself when their bundles are installed.";
    }

    private Optional<String> oldCertificate() {
        try {
            return ServedChain.of(
                                    bundle.machine().address(),
                                    Machine.REST_PORT,
                                    Optional.empty(),
                                    MemberApi.PROBE)
                            .contains(bundle.node().own())
                    ? Optional.empty()
                    : Optional.of("the agent shows another certificate");
        } catch (IOException e) {
            return Optional.of("the agent doesn't answer (" + e.getMessage() + ")");
        }
    }

    private Optional<String> obstacle(ClusterAccess cluster) {
        String name = bundle.machine().name();
        ClusterView view;
        try {
            view = cluster.read();
        } catch (CtlException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        return view.member(new MemberName(name)).isEmpty()
                ? Optional.of(name + " isn't a member")
                : Readiness.healthy.obstacleToNextCommand(
                        view, Reports.of(session, view.members().values()), Optional.of(name));
    }

    private void printConnection() {
        if (bundle.machine().isWorker()) {
            print(
                    "Applications connect to the coordinator, which registers this worker. Follow that with kumkictl citus status.");
            return;
        }
        print("Applications connect through HAProxy (docs/install.md):");
        print("  " + ClientFiles.firstUrl(bundle.cluster()));
        print("Without HAProxy, a driver that takes several hosts finds the primary itself:");
        print("  " + ClientFiles.url(bundle.cluster(), Machine.POSTGRES_PORT));
        print(
                "The directory clients from kumkictl init has haproxy.cfg, "
                        + bundle.cluster().serverFiles().authorities()
                        + " and the password.");
        if (bundle.cluster().hasPoolers()
                && !session.config().value("pgbouncer.enabled").equals(Optional.of("true"))) {
            print(
                    "This machine's pooler is off. It needs PgBouncer 1.22 or newer (docs/tasks/pooler.md).");
        }
    }

    private void print(String line) {
        session.console().print(line);
    }
}
