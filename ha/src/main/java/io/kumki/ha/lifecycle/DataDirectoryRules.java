package io.kumki.ha.lifecycle;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.ha.election.LongVacancy;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.leader.StalledLeaderRules;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.DataDirectory;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Self;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.standby.CloneSources;
import io.kumki.ha.sync.SyncLeaveRules;
import java.util.Optional;

/** There is no data directory that could be started. */
public final class DataDirectoryRules {

    private DataDirectoryRules() {}

    public static Optional<Decision> decide(Situation s) {
        boolean runs = s.server().postmaster() != LocalServer.Postmaster.STOPPED;
        if (runs
                && !s.server().notObserved()
                && !(s.server().data() instanceof DataDirectory.Initialized)) {
            return underServer(s);
        }
        return switch (s.server().data()) {
            case DataDirectory.Initialized _ -> Optional.empty();
            case DataDirectory.NotObserved() -> Optional.of(notObserved(s));
            case DataDirectory.Empty() -> Optional.of(empty(s, "the data directory is empty"));
            // a server that may be running must keep its key, or it could write without one
            case DataDirectory.Unreadable(String why) ->
                    s.server().postmaster() == LocalServer.Postmaster.STOPPED
                            ? Optional.of(keyless(s, "data.unreadable", why))
                            : Optional.empty();
            case DataDirectory.Unfinished(UnfinishedWork work) ->
                    Optional.of(
                            switch (work) {
                                case CLONE ->
                                        empty(
                                                s,
                                                "an earlier clone into this directory didn't finish");
                                case REWIND -> halfRewound(s);
                                case BOOTSTRAP -> halfCreated(s);
                            });
        };
    }

    /** A leader whose disk never answers must still hand over, like one whose server hangs. */
    private static Decision notObserved(Situation s) {
        if (s.iHoldKey() && s.server().silent()) {
            return StalledLeaderRules.decide(s);
        }
        String why = "the data directory couldn't be read in time";
        if (s.iHoldKey() && s.atRest()) {
            return keyless(s, "data.unreadable", why);
        }
        return Decision.of("data.not-observed", why + "; the agent tries again", s.memory())
                .after(java.time.Duration.ofSeconds(1));
    }

    /**
     * A server runs, but its data directory seems to be missing. If it answers, that observation
     * may be wrong. Otherwise it is stopped before anything else happens.
     */
    private static Optional<Decision> underServer(Situation s) {
        boolean unfinished = s.server().data() instanceof DataDirectory.Unfinished;
        if (s.paused() || s.server().answer().isPresent() && !unfinished) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "data.stops-server-without-directory",
                                "a server process runs and doesn't answer, and its data directory is gone or incomplete",
                                s.memory(),
                                new Action.Fence())
                        .after(java.time.Duration.ofSeconds(1)));
    }

    /**
     * A directory in which a rewind was interrupted is never started, and removed only where that
     * is allowed.
     */
    private static Decision halfRewound(Situation s) {
        Self.RejoinPolicy policy = s.self().rejoin();
        String found = "pg_rewind was interrupted in this data directory";
        if (policy.cloneAfterFailedRewind() || policy.cloneWhenDiverged()) {
            return empty(s, found);
        }
        return keyless(
                        s,
                        "data.half-rewound",
                        found
                                + ": the server can't be started; make a new base backup ("
                                + s.self().command("reinit")
                                + "), or let the agent do so with"
                                + " postgresql.remove_data_directory_on_rewind_failure")
                .needingOperator();
    }

    /**
     * The agent was killed while it created a cluster. What it made looks like a data directory,
     * but lacks data, roles or what a script was to fill in. The key "initialize" stays: it may be
     * another member's by now.
     */
    private static Decision halfCreated(Situation s) {
        String found = "an earlier agent ended while it created a cluster in this directory";
        if (s.iHoldKey() || s.paused()) {
            return keyless(s, "data.half-created", found);
        }
        if (!s.reached(s.memory().rejoin().retryAtNanos())) {
            return Decision.of(
                    "data.waits-to-set-aside-again",
                    found
                            + ": it couldn't be set aside, see the log; give the agent's user write access there",
                    s.memory());
        }
        return Decision.of(
                "data.sets-half-created-aside",
                found + ": it is never started, and set aside with the suffix \".failed\"",
                s.memory(),
                new Action.Start(new Operation.DiscardBootstrap()));
    }

    private static Decision keyless(Situation s, String rule, String reason) {
        return s.iHoldKey()
                ? Decision.of(
                                rule + "-gives-up-lead",
                                reason,
                                s.memory(),
                                new Action.ReleaseLeadership(Optional.empty()))
                        .atOnce()
                : Decision.of(rule, reason, s.memory());
    }

    private static Decision empty(Situation s, String found) {
        if (s.iHoldKey()) {
            return keyless(s, "data.nothing-to-lead-with", found);
        }
        if (s.paused()) {
            return Decision.of("data.empty-in-pause", found + "; maintenance mode", s.memory());
        }
        if (!s.reached(s.memory().rejoin().retryAtNanos())) {
            return Decision.of(
                            "data.waits-to-clone-again",
                            s.memory().rejoin().cloneFailures() + " clones failed in a row",
                            s.memory())
                    .after(java.time.Duration.ofSeconds(1));
        }
        if (s.otherLeads()) {
            return SyncLeaveRules.named(s)
                    ? Decision.of(
                                    "data.waits-to-leave-duty",
                                    found
                                            + "; until the leader has taken this member off the key \"sync\" a copy"
                                            + " could be promoted",
                                    s.memory())
                            .after(java.time.Duration.ofMillis(200))
                    : clone(s, found);
        }
        Optional<Upstream> remote = CloneSources.remoteSource(s);
        if (remote.isPresent()) {
            return Decision.of(
                    "data.clones-remote",
                    found + " and this standby cluster has no leader; copying from " + remote.get(),
                    WalOrigin.copies(s, s.memory(), remote),
                    new Action.Start(
                            new Operation.Clone(
                                    remote, Optional.empty(), false, ClonePurpose.FILL)));
        }
        boolean untouched = s.server().data() instanceof DataDirectory.Empty;
        boolean created = s.cluster().initialize().isPresent() || anotherHasData(s);
        boolean creates =
                !created && untouched && s.self().mayBootstrap() && !s.self().tags().nofailover();
        boolean clones =
                s.self().clonesWithoutSource() && s.vacant() && !creates && !beingCreated(s);
        if (clones && SyncLeaveRules.named(s) && !OtherMembers.everKnown(s, false).isEmpty()) {
            return Decision.of(
                    "data.waits-for-synchronous",
                    found
                            + "; what a replica method restores without a leader may lack acknowledged commits, and"
                            + " the key \"sync\" would let this member take over with it: start "
                            + s.cluster().sync().standbys()
                            + ", or fail over by hand, or switch synchronous_mode off",
                    s.memory());
        }
        if (clones) {
            return Decision.of(
                    "data.clones-without-leader",
                    found
                            + " and there is no leader; copying with a replica method that needs none (no_leader)",
                    s.memory(),
                    new Action.Start(
                            new Operation.Clone(
                                    Optional.empty(), Optional.empty(), false, ClonePurpose.FILL)));
        }
        return !created && untouched ? bootstrap(s) : waitForLeader(s, found);
    }

    /** Whether the cluster exists although etcd has lost it. */
    private static boolean anotherHasData(Situation s) {
        boolean lost = s.memory().history().storeTrust().doubt().isPresent();
        return !s.followsRemote()
                && (lost ? OtherMembers.everKnown(s, false) : s.cluster().members())
                        .values().stream()
                                .filter(member -> !member.name().equals(s.me()))
                                .map(Member::status)
                                .anyMatch(status ->
                                        lost
                                                ? !status.role().is(ServerRole.UNINITIALIZED)
                                                : status.role().is(ServerRole.REPLICA));
    }

    private static Decision clone(Situation s, String found) {
        Optional<Upstream> source = CloneSources.cloneSource(s);
        if (source.isEmpty()) {
            return Decision.of(
                            "data.waits-for-leader-address",
                            found + "; the leader publishes no address yet",
                            s.memory())
                    .after(java.time.Duration.ofMillis(500));
        }
        boolean ready =
                s.cluster()
                        .leaderMember()
                        .filter(leader -> leads(s, leader.status().role()))
                        .filter(leader -> leader.status().running())
                        .isPresent();
        if (!ready) {
            return Decision.of(
                            "data.waits-for-primary",
                            found + "; the leader isn't a running primary yet",
                            s.memory())
                    .after(java.time.Duration.ofMillis(200));
        }
        return Decision.of(
                "data.clones",
                found + "; copying from " + source.get(),
                WalOrigin.copies(s, s.memory(), source),
                new Action.Start(
                        new Operation.Clone(
                                source, CloneSources.follows(s), false, ClonePurpose.FILL)));
    }

    private static boolean leads(Situation s, ServerRole role) {
        return role.is(ServerRole.PRIMARY)
                || s.followsRemote() && role.is(ServerRole.STANDBY_LEADER);
    }

    private static Decision bootstrap(Situation s) {
        if (!s.self().mayBootstrap() || s.self().tags().nofailover()) {
            return Decision.of(
                    "data.waits-for-bootstrap",
                    "no cluster exists, and this member "
                            + (s.self().mayBootstrap()
                                    ? "is tagged nofailover"
                                    : "has no usable bootstrap section"),
                    s.memory());
        }
        return Decision.of(
                        "bootstrap.races",
                        "no cluster exists: trying to win the right to create it",
                        s.memory()
                                .inLifecycle(it ->
                                        it.withBootstrap(new LifecycleMemory.BootstrapStage.Won())),
                        new Action.BeginBootstrap())
                .atOnce();
    }

    private static Decision waitForLeader(Situation s, String found) {
        String why =
                beingCreated(s)
                        ? "another member is creating the cluster (if none is, remove the key \"initialize\")"
                        : "the cluster has no leader to copy from" + advice(s);
        return LongVacancy.explained(
                s, Decision.of("data.waits-for-leader", found + "; " + why, s.memory()));
    }

    private static String advice(Situation s) {
        if (s.cluster().initialize().isEmpty() && anotherHasData(s)) {
            return ". etcd has no cluster, but another member has its data. To create a new cluster instead, stop that member and restart this agent";
        }
        return OtherMembers.everKnown(s, false).isEmpty()
                ? ". Start a member that has the data, or mount this member's volume."
                        + " If the data is lost permanently, \"kumkictl remove "
                        + s.self().cluster()
                        + "\" lets this member create a new, empty cluster"
                : "";
    }

    private static boolean beingCreated(Situation s) {
        return s.cluster().initialize().filter(String::isEmpty).isPresent();
    }
}
