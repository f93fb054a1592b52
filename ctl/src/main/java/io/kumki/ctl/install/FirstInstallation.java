package io.kumki.ctl.install;

import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.adoption.AdoptionPlan;
import io.kumki.ctl.install.adoption.DebianTakeover;
import io.kumki.ctl.install.machine.BackupPlace;
import io.kumki.ctl.install.machine.Consent;
import io.kumki.ctl.install.machine.InstallRequest;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.LocalSoftware;
import io.kumki.ctl.install.machine.MachineChecks;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.machine.MachineNetwork;
import io.kumki.ctl.install.machine.MachineSize;
import io.kumki.ctl.install.machine.ServerLog;
import io.kumki.ctl.install.machine.SiteSettings;
import io.kumki.ctl.install.machine.Trial;
import io.kumki.ctl.install.machine.VolumeAccess;
import io.kumki.ctl.install.system.DebianServices;
import io.kumki.ctl.install.system.EtcdServers;
import io.kumki.ctl.install.system.EtcdStart;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.install.system.Ports;
import io.kumki.ctl.install.system.Preparation;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Adoption;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Machine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Prepares a machine that isn't a member yet, and writes its files. It starts nothing. */
public record FirstInstallation(Session session, Bundle bundle, InstallRequest request) {

    private static final InstalledFiles HERE = InstalledFiles.HERE;

    /** A pooler outlives its agent by one {@code ttl}, which is 30 s by default. */
    private static final Duration POOLER_END = Duration.ofSeconds(60);

    /**
     * What the checks have found.
     *
     * @param adopted this machine's server, if the cluster begins with it
     * @param awaited the other machine whose server the cluster begins with, until it is adopted
     */
    record Plan(
            MachineFiles files,
            EtcdStart etcd,
            List<Preparation> preparations,
            Optional<AdoptionPlan> adopted,
            Optional<String> awaited) {

        /**
         * Prints the changes that need the operator's consent, and returns whether there are any.
         */
        boolean describe(Console console) {
            List<String> changes = new ArrayList<>();
            adopted.ifPresent(plan -> {
                changes.addAll(plan.changes());
                changes.add("size it for this machine: " + sizes(files));
            });
            preparations.forEach(preparation -> changes.add(preparation.description()));
            changes.addAll(etcd.changes());
            return Preparation.announce(changes, console);
        }
    }

    /** Runs all checks, and changes nothing. */
    Plan plan() throws IOException {
        MachineChecks.requirePrograms(bundle, request);
        // before the look at etcd: a cluster that is starting is in etcd before its first backup
        BackupPlace backups = BackupPlace.inspect(bundle);
        Trial.Seen seen = lookAtCluster(files(request, Optional.empty()));
        Optional<Adoption> adoption =
                request.adoption(bundle.cluster()).filter(_ -> !seen.exists(bundle.machine()));
        requireSource(seen, backups);
        Optional<AdoptionPlan> adopted =
                adoption.filter(one -> one.isOn(bundle.machine()))
                        .map(one -> AdoptionPlan.inspect(bundle, one));
        DebianServices debian = new DebianServices(bundle, adopted.map(AdoptionPlan::debian));
        Optional<Integer> major =
                seen.major().or(backups::major).or(() -> adoption.map(Adoption::major));
        MachineFiles files =
                adopted.isPresent()
                        ? files(inPlace(adopted.get().dataDir()), major)
                                .inheriting(adopted.get().inheritance())
                        : files(request, major);
        if (bundle.citus().isPresent()) {
            files.software().requireCitus();
        }
        if (bundle.cluster().options().backups().isPresent()) {
            files.software().requireSuitsPgBackRest(LocalProgram.require("pgbackrest", "version"));
        }
        awaitEarlierPooler(files);
        MachineNetwork.requirePorts(files, debian.ports());
        HERE.requireUnused(files);

        List<Preparation> preparations = new ArrayList<>(backups.preparations());
        preparations.addAll(VolumeAccess.preparations(files));
        if (request.dataDir().isPresent()
                && bundle.cluster().options().volumes().data().isEmpty()) {
            warn(
                    "--data-dir counts only for this machine. So that a replacement gets it too, add this line to cluster.yml: data_dir: "
                            + request.dataDir().get());
        }
        preparations.addAll(debian.preparations());
        backups.warnings().forEach(this::warn);
        MachineChecks.warnOfFirewall(session.console());
        adopted.ifPresent(plan -> plan.warnings().forEach(this::warn));

        return new Plan(
                beginsWithNewestPasswords(seen) ? files.withoutPreviousPasswords() : files,
                seen.etcd(),
                preparations,
                adopted,
                adoption.filter(_ -> adopted.isEmpty()).map(Adoption::machine));
    }

    /**
     * A group that is created or recovered gets the older of two passwords, but all Citus groups
     * need the same ones. So only a leader that still has the older ones is a reason to write them.
     */
    private boolean beginsWithNewestPasswords(Trial.Seen seen) {
        return bundle.citus().isPresent()
                && (request.recover() || !seen.exists(bundle.machine()))
                && !seen.awaitsRotation();
    }

    /** Returns the machine that must be adopted before this one can have data. */
    Optional<String> run(Set<Consent> consents) throws IOException {
        Plan plan = plan();
        if (plan.adopted().isPresent()) {
            requireEtcdServers();
        }
        if (plan.describe(session.console())
                && !consents.contains(Consent.PREPARATIONS)
                && !session.console().confirm("Continue?")) {
            throw new AbortedException();
        }

        plan.preparations().forEach(preparation -> preparation.action().run());
        HERE.begin(plan.files(), plan.etcd());
        new EtcdServers(bundle, MachineFiles.TLS).prepare(plan.etcd(), session);
        new SiteSettings(HERE, bundle, session.console()).noteArrival(request);
        if (plan.adopted().isPresent()) {
            AdoptionPlan adopted = plan.adopted().get();
            adopted.debian().sql(adopted.statements());
            DebianTakeover.note(adopted);
        }
        if (request.recover()) {
            HERE.note(InstalledFiles.Pending.recovery_rules);
        }
        if (plan.etcd().learns()) {
            HERE.note(InstalledFiles.Pending.etcd_start);
        }
        HERE.note(InstalledFiles.Pending.start);
        if (plan.awaited().isEmpty()) {
            HERE.note(InstalledFiles.Pending.arrival);
        }
        // the coordinator begins with the workers of the first revision
        if (bundle.citus().isPresent() && bundle.cluster().revision().number() > 1) {
            HERE.note(InstalledFiles.Pending.admission);
        }
        HERE.complete(plan.files());
        print(
                "Installed %s of the cluster %s. Its settings are in %s."
                        .formatted(
                                bundle.machine().name(),
                                bundle.cluster().name(),
                                MachineFiles.NODE));
        printDefaults(plan.files(), session.console());
        return plan.awaited();
    }

    static void printDefaults(MachineFiles files, Console console) {
        console.print(
                "Sized for this machine, unless the dynamic configuration (kumkictl edit-config) has other values:\n  "
                        + sizes(files));
        console.print("PostgreSQL's log is in " + ServerLog.DIRECTORY + ".");
    }

    /** The check of the ports reports one that stays. */
    private void awaitEarlierPooler(MachineFiles files) {
        if (files.software().pooler() && HERE.hasRecord()) {
            Waiting.until(
                    session,
                    POOLER_END,
                    () ->
                            Optional.of("the pooler of the earlier installation is ending")
                                    .filter(_ ->
                                            Ports.answers(
                                                    bundle.machine().address(),
                                                    Machine.POOLER_PORT)));
        }
    }

    /** An adopted server keeps the values that its operator has chosen. */
    public static String sizes(MachineFiles files) {
        Map<String, String> values = new TreeMap<>(files.tuning());
        files.inherited()
                .ifPresent(old -> {
                    values.put("max_connections", Integer.toString(MachineSize.CONNECTIONS));
                    values.keySet().removeAll(old.parameters().keySet());
                });
        return values.entrySet().stream().map(Object::toString).collect(Collectors.joining(", "));
    }

    private InstallRequest inPlace(Path dataDir) {
        if (request.dataDir().map(Path::of).filter(other -> !other.equals(dataDir)).isPresent()) {
            throw new CtlException(
                    "--data-dir is %s, but the adopted server's data stays in %s. Leave the option out"
                            .formatted(request.dataDir().get(), dataDir));
        }
        return request.withDataDir(Optional.of(dataDir.toString()));
    }

    private void requireEtcdServers() {
        List<String> missing =
                Ports.missingForQuorum(bundle.cluster().layout(), bundle.machine()::equals);
        if (!missing.isEmpty()) {
            throw new CtlException(
                    "the server would stay down until etcd runs, so nothing was changed. Install %s first, and repeat this command"
                            .formatted(String.join(" and ", missing)));
        }
    }

    /** A founder that finds no etcd creates it with the others. */
    private Trial.Seen lookAtCluster(MachineFiles files) throws IOException {
        List<Machine> running =
                bundle.others().stream()
                        .filter(other ->
                                Ports.answers(other.address(), Machine.POSTGRES_PORT)
                                        && !awaitsAdoption(other))
                        .toList();
        try (Trial trial = new Trial(session, bundle)) {
            Trial.Seen seen =
                    trial.join(files)
                            .orElseGet(() -> Trial.Seen.nothing(bundle.cluster().layout()));
            Optional<Machine> survivor =
                    running.stream().filter(other -> !seen.exists(other)).findFirst();
            if (survivor.isPresent() && !request.newEtcd()) {
                throw new CtlException(
                        "PostgreSQL runs on "
                                + survivor.get().name()
                                + ", but etcd has no quorum or no such cluster. That server may have the newest data. See \"After the loss of two machines\" in docs/trouble/emergencies.md");
            }
            return seen;
        }
    }

    /** Once it is adopted, an agent runs beside that server. */
    private boolean awaitsAdoption(Machine other) {
        return request.adoption(bundle.cluster())
                        .filter(adoption -> adoption.isOn(other))
                        .isPresent()
                && !Ports.answers(other.address(), Machine.REST_PORT);
    }

    private void requireSource(Trial.Seen seen, BackupPlace backups) {
        String name = bundle.clusterOrGroup();
        if (request.needsRunningCluster(bundle.machine()) && !seen.exists(bundle.machine())) {
            throw new CtlException(
                    "this machine can only join a running cluster, but %s wasn't found at %s. Check those machines and the firewall. If they are lost, see docs/trouble/emergencies.md"
                            .formatted(name, bundle.cluster().layout().etcdUrls()));
        }
        if (request.recover() && backups.major().isEmpty()) {
            throw new CtlException(
                    "the repository has no backup of "
                            + name
                            + ". Check that it is mounted, and that its path is right");
        }
        if (!request.recover()
                && !request.newEtcd()
                && !seen.exists(bundle.machine())
                && backups.major().isPresent()) {
            throw new CtlException(
                    "the repository has backups of "
                            + name
                            + ", but that cluster doesn't answer. If all its machines are lost, add --recover. If one still has its data, see docs/trouble/emergencies.md"
                            + (bundle.machine().isWorker()
                                    ? ". A new group needs a number that was never used"
                                    : ""));
        }
        if (request.recover()) {
            print(
                    "The newest backup in %s ended at %s."
                            .formatted(
                                    bundle.cluster().options().backups().orElseThrow(),
                                    backups.newest().orElseThrow().end()));
        }
        if (request.recover() && seen.exists(bundle.machine())) {
            print(
                    seen.view(bundle.machine()).leader().isPresent()
                                    || !Arrival.etcdOutlivesMachines(bundle)
                            ? "etcd has " + name + " already, so this machine joins it."
                            : Arrival.leaderless(bundle));
        }
    }

    private MachineFiles files(InstallRequest wanted, Optional<Integer> major) throws IOException {
        return MachineFiles.of(
                bundle,
                LocalSoftware.choose(bundle, wanted.placed(bundle.cluster()), major),
                wanted,
                HERE);
    }

    private void warn(String text) {
        session.console().printError("Warning: " + text);
    }

    private void print(String line) {
        session.console().print(line);
    }
}
