package io.kumki.ctl.install.wayout;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.config.Section;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.Installer;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineChecks;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.machine.StrictMode;
import io.kumki.ctl.install.machine.Trial;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.DeployScript;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Machine;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.LineRecord;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.WaitLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Makes this member take writes alone: it shrinks etcd to this machine, and then asks for a
 * failover by hand. A second run continues the first.
 */
public final class Survival {
    private static final InstalledFiles HERE = InstalledFiles.HERE;
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Duration MARK_LIMIT = Duration.ofSeconds(20);

    /** The agent never starts data that has one of these files. */
    private static final List<String> UNUSABLE =
            List.of("kumki.unfinished", "kumki.earlier-copy", "kumki.covered-server");

    private final Session session;
    private final Description cluster;
    private final Machine machine;
    private final MemberName self;

    public Survival(Session caller) {
        if (!HERE.hasRecord()
                || Files.notExists(MachineFiles.NODE)
                || !HERE.recorded().layout().externalEtcd().isEmpty()) {
            throw new CtlException(
                    "run this on a member of a cluster whose etcd comes from kumkictl install. For your own etcd, see \"Replace a lost etcd\" in docs/tasks/etcd.md");
        }
        MachineChecks.requireSystemd();
        session = caller.withConfig(MachineFiles.NODE);
        cluster = HERE.recorded();
        machine = HERE.recordedMachine();
        self = new MemberName(machine.name());
        if (cluster.layout().citus()) {
            throw new CtlException(
                    "a Citus cluster needs a member of each group. See \"A new etcd for Citus\" in docs/reference/machines.md");
        }
    }

    public String clusterName() {
        return cluster.name();
    }

    public void run(ProcedureFlow.Mode mode) throws IOException {
        try (var _ = Disk.lock(Installer.LOCK)) {
            requireAbleToLead();
            LoneEtcd etcd = new LoneEtcd(session);
            LastKnown last = etcd.lastKnown();
            OtherMachines others =
                    new OtherMachines(self, Optional.of(cluster.layout()), last.members());
            int servers = requireAlone(etcd, others);
            describe(last, others);
            if (mode == ProcedureFlow.Mode.CHECK_ONLY) {
                return;
            }
            if (mode == ProcedureFlow.Mode.ASK) {
                if (!session.console()
                        .prompt("To continue, type the cluster's name")
                        .equals(cluster.name())) {
                    throw new CtlException(
                            "that isn't the name %s, so nothing was changed"
                                    .formatted(cluster.name()));
                }
                // a machine may have returned while the question was open
                servers = requireAlone(etcd, others);
            }
            if (servers == 0) {
                etcd.create();
            }
            if (cluster.options().backups().isPresent()) {
                LocalProgram.require(
                        "install",
                        "-o",
                        "postgres",
                        "-g",
                        "postgres",
                        "-m",
                        "600",
                        "/dev/null",
                        markRequest().toString());
            }
            etcd.start();
            lead(etcd);
        }
        reportFence();
        print(
                self
                        + " takes writes, but has no standby. On your machine, replace each machine that is lost:");
        if (!machine.etcd()) {
            print(
                    "  kumkictl machine move-etcd %s %s --done"
                            .formatted(cluster.layout().etcdMachines().getFirst().name(), self));
        }
        for (Machine lost : cluster.layout().all()) {
            if (!lost.equals(machine)) {
                print(
                        "  kumkictl machine add %sNAME=ADDRESS%s --replaces %s"
                                .formatted(
                                        cluster.layout().isWitness(lost) ? "--witness " : "",
                                        lost.site().isPresent() ? "@SITE" : "",
                                        lost.name()));
            }
        }
        print("  " + cluster.name() + "/" + DeployScript.NAME);
    }

    private Path data() {
        return Path.of(session.config().value("postgresql.data_dir").orElseThrow());
    }

    /** The agent deletes this file when the repository has the mark. */
    private Path markRequest() {
        return data().resolve(LineRecord.SURVIVOR_REQUEST);
    }

    private void reportFence() {
        if (cluster.options().backups().isEmpty()) {
            session.console()
                    .printError(
                            "Warning: without backups, nothing keeps the lost machines from leading if they return together.");
        } else if (Waiting.until(
                        session,
                        MARK_LIMIT,
                        () ->
                                Optional.of("the agent marks the old line as ended")
                                        .filter(_ -> Files.exists(markRequest())))
                .isEmpty()) {
            print(
                    "The backups' repository now shows that the old line has ended, so an old member that reads it won't lead.");
        } else {
            session.console()
                    .printError(
                            "Warning: the backups' repository doesn't show yet that the old line has ended. The agent keeps trying. See kumkictl backup check.");
        }
        print(
                "Delete the lost machines' lines from each haproxy.cfg, and restart HAProxy. The next deploy writes a new file.");
    }

    private void requireAbleToLead() {
        Path data = data();
        if (Files.notExists(data.resolve("global/pg_control"))
                || UNUSABLE.stream().map(data::resolve).anyMatch(Files::exists)) {
            throw new CtlException(
                    data
                            + " has no complete data. See \"After the loss of all machines\" in docs/tasks/recover.md");
        }
        if (Tags.of(Section.of(session.config().root()).section("tags").values()).nofailover()) {
            throw new CtlException(
                    "%s may not lead. Remove the tags nofailover and failover_priority from %s, and repeat this command"
                            .formatted(self, MachineFiles.NODE));
        }
    }

    /** Returns 1 if an earlier run has made this etcd server the only one, and otherwise 0. */
    private int requireAlone(LoneEtcd etcd, OtherMachines others) {
        int servers = etcd.workingServers();
        if (servers > 1) {
            throw new CtlException(
                    "etcd has its majority, so the cluster can choose a leader. See kumkictl why, and kumkictl failover");
        }
        others.requireSilent(
                EnumSet.allOf(OtherMachines.Service.class),
                "If etcd can't get its majority back, choose the member with the newest data. On all other machines, run: systemctl stop kumki etcd");
        return servers;
    }

    private void describe(LastKnown last, OtherMachines others) {
        print(
                "%s will take writes alone, and run the only etcd server. If synchronous_mode_strict is on, it is switched off."
                        .formatted(self));
        print(last.missingCommits(self));
        JsonNode time =
                Reports.ask(session.api(), session.clock(), member())
                        .status()
                        .at("/xlog/replayed_timestamp");
        if (time.isTextual()) {
            print("The last commit that it has replayed is from " + time.asText() + ".");
        }
        print(
                "Make sure that these machines are off, and stay off: %s. If they are only cut off from this one, they may have a second primary."
                        .formatted(String.join(", ", others.names())));
    }

    /** The last leader's key stays for one more {@code ttl} after etcd's start. */
    private void lead(LoneEtcd etcd) throws IOException {
        // the file has another list of servers now
        try (ClusterAccess keys =
                session.withConfig(MachineFiles.NODE).open(cluster.name(), OptionalInt.empty())) {
            await(() -> Trial.silence(keys).or(etcd::dropFailsafeKey));
            StrictMode strict = new StrictMode(HERE, keys, session.console());
            strict.suspend();
            await(() -> Trial.silence(keys).or(() -> askForLeadership(keys)));
            // an empty etcd gets its configuration from the leader
            strict.suspend();
        }
    }

    private void await(Supplier<Optional<String>> obstacle) {
        Optional<String> left = Waiting.until(session, LIMIT, obstacle);
        if (left.isPresent()) {
            throw new CtlException(
                    "%s doesn't take writes yet: %s. See kumkictl why, and repeat this command"
                            .formatted(self, left.get()));
        }
    }

    private Optional<String> askForLeadership(ClusterAccess keys) {
        ClusterView view = keys.read();
        if (view.leader().isEmpty()
                && !(view.failover().leader().isEmpty()
                        && view.failover().candidate().equals(Optional.of(self)))) {
            keys.write(
                    keys.store()
                            .putFailover(
                                    new FailoverRequest(
                                            Optional.empty(),
                                            Optional.of(self),
                                            Optional.empty(),
                                            0,
                                            Optional.of("kumkictl survive"),
                                            WaitLimit.DEFAULT,
                                            false,
                                            Optional.empty()),
                                    OptionalLong.empty()));
        }
        if (!view.leadership().heldBy(self) || view.config().isEmpty()) {
            return Optional.of(
                    view.leader()
                            .map(old -> old + " has the leader key")
                            .orElse("there is no leader"));
        }
        try {
            String check =
                    view.settings().standbyCluster().isPresent() ? "standby-leader" : "primary";
            return session.api().get(member(), check).status() == 200
                    ? Optional.empty()
                    : Optional.of("the promotion hasn't ended");
        } catch (ApiUnreachableException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private Member member() {
        return Member.reachedBy(
                self, "https://" + machine.endpoint(Machine.REST_PORT) + "/patroni");
    }

    private void print(String line) {
        session.console().print(line);
    }
}
