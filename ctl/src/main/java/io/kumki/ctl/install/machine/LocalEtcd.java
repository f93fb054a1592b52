package io.kumki.ctl.install.machine;

import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.CertificateTrial;
import io.kumki.ctl.install.system.DebianServices;
import io.kumki.ctl.install.system.EtcdServers;
import io.kumki.ctl.install.system.EtcdStart;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.install.system.Preparation;
import io.kumki.ctl.install.system.SystemdUnit;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.MachineBundle;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * This machine's etcd server, apart from a member's first installation. A witness gets one, and so
 * may a member that is installed already.
 */
public record LocalEtcd(Session session, MachineBundle bundle, InstallRequest request) {

    private static final InstalledFiles HERE = InstalledFiles.HERE;

    /** Where a new server gets its data from. */
    public enum Origin {
        RUNNING_ETCD,
        /** If too few other servers run, it founds etcd with them. */
        RUNNING_OR_NEW_ETCD
    }

    /** What the checks for a new server have found. */
    public record Plan(EtcdStart start, List<Preparation> preparations) {

        public boolean describe(Console console) {
            return Preparation.announce(
                    Stream.concat(
                                    preparations.stream().map(Preparation::description),
                                    start.changes().stream())
                            .toList(),
                    console);
        }

        public void confirm(Set<Consent> consents, Console console) {
            if (describe(console)
                    && !consents.contains(Consent.PREPARATIONS)
                    && !console.confirm("Continue?")) {
                throw new AbortedException();
            }
        }
    }

    /** Whether the bundle gives an installed member its first etcd server. */
    public static boolean isNew(Description before, MachineBundle bundle) {
        return bundle.machine().etcd() && !ranHere(before, bundle);
    }

    private static boolean ranHere(Description before, MachineBundle bundle) {
        return before.layout().machine(bundle.machine().name()).etcd();
    }

    /** Whether an earlier run ended before the new server had started. */
    public boolean wasInterrupted() throws IOException {
        return bundle.machine().etcd()
                && HERE.isPending(InstalledFiles.Pending.etcd_start)
                && !HERE.hasEtcdData();
    }

    /** Runs all checks for a new server, and changes nothing. */
    public Plan plan(Origin origin) throws IOException {
        MachineChecks.requireEtcdPrograms();
        HERE.requireNoEtcd();
        DebianServices debian = new DebianServices(bundle.machine());
        MachineNetwork.requirePort(bundle.machine(), Machine.ETCD_PORT, debian.ports());
        MachineNetwork.requirePort(bundle.machine(), Machine.ETCD_PEER_PORT, debian.ports());
        Layout layout = bundle.cluster().layout();
        try (CertificateTrial trial = new CertificateTrial(bundle)) {
            trial.refuseStrangers();
            if (origin == Origin.RUNNING_ETCD
                    || trial.etcd().missingForQuorum(_ -> false).isEmpty()) {
                return new Plan(trial.etcd().plan(), debian.preparations());
            }
        }
        return new Plan(EtcdStart.founding(layout), debian.preparations());
    }

    /** Writes the server's settings, and tells the others. The certificates must be installed. */
    public void create(Plan plan) throws IOException {
        plan.preparations().forEach(preparation -> preparation.action().run());
        HERE.note(InstalledFiles.Pending.etcd_start);
        HERE.writeEtcd(MachineFiles.etcd(bundle, plan.start(), request));
        servers().prepare(plan.start(), session);
    }

    /** Starts a server that {@link #create} has prepared. Only a learner is waited for. */
    public void finishStart() throws IOException {
        if (bundle.machine().etcd() && HERE.isPending(InstalledFiles.Pending.etcd_start)) {
            LocalProgram.require("systemctl", "daemon-reload");
            SystemdUnit.etcd.control("enable", "--now", "--no-block");
            String settings = HERE.text(MachineFiles.ETCD);
            // a learner's file lists only two servers, and a restore of etcd needs all
            String all =
                    settings.replaceFirst(
                            "(?m)^ETCD_INITIAL_CLUSTER=[^,\n]+,[^,\n]+\n",
                            MachineFiles.etcdServers(
                                    EtcdStart.founding(bundle.cluster().layout())));
            if (!all.equals(settings)) {
                servers().promote(session);
                Disk.rewrite(MachineFiles.ETCD, all);
            }
        }
        HERE.done(InstalledFiles.Pending.etcd_start);
    }

    /** The server couldn't read its key any more. */
    public void requireStoppedIfMoved(Description before) {
        if (ranHere(before, bundle)
                && !bundle.machine().etcd()
                && SystemdUnit.etcd.runsNowOrAtBoot()) {
            throw new CtlException(
                    "this bundle moves the etcd server of %s to another machine. Check that the other servers are healthy, and first run: systemctl disable --now etcd"
                            .formatted(bundle.machine().name()));
        }
    }

    /** Call it before a newer bundle's certificates are installed. */
    public void prepareNewCas(Description before, Set<Consent> consents) throws IOException {
        if (before.revision().caStep() != bundle.cluster().revision().caStep()
                && !consents.contains(Consent.IGNORE_OTHERS)) {
            try (CertificateTrial trial = new CertificateTrial(bundle)) {
                trial.requireMutualTrust();
            }
        }
        // etcd reads its CAs only when it starts
        if (bundle.machine().etcd()
                && !HERE.text(MachineFiles.TLS.resolve(Credentials.Names.ETCD.authorities()))
                        .equals(bundle.etcd().authorities())) {
            HERE.note(InstalledFiles.Pending.etcd_restart);
        }
    }

    /** Call it afterwards. A server that the operator has stopped stays stopped. */
    public void finishUpdate() throws IOException {
        Console console = session.console();
        LocalProgram.require("systemctl", "daemon-reload");
        HERE.finish(
                InstalledFiles.Pending.etcd_restart,
                () -> {
                    console.print("Restarting etcd, because its CAs have changed.");
                    SystemdUnit.etcd.control("try-restart", "--no-block");
                });
        console.print(
                "%s has revision %d. Its certificates are valid until %s."
                        .formatted(
                                bundle.machine().name(),
                                bundle.cluster().revision().number(),
                                bundle.validUntil()));
    }

    public EtcdServers servers() {
        return new EtcdServers(bundle, MachineFiles.TLS);
    }
}
