package io.kumki.agent.sim;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.model.LocalServer.ClusterState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What must hold at every moment, looked at from outside with knowledge that no member has.
 *
 * <ol>
 *   <li><b>One writer.</b> A server commits only while the store's leader key is its member's; if
 *       the store broke its promise and revoked the key early, only up to the deadline that its
 *       agent had proved, and not after another took the key. In failsafe mode a free key is
 *       enough, up to the deadline that all members agreed to.
 *   <li><b>The fence</b>: see {@link Fences}.
 *   <li><b>One line.</b> A server commits only on the newest branch of the log; a branch is written
 *       by the one server that began it.
 *   <li><b>A switchover loses nothing</b>: who is promoted after a leader stepped down on request
 *       has every commit of that leader. After one {@code ttl} without a successor, a failover
 *       follows.
 *   <li><b>The best wins.</b> None of the members that could take part, and that the winner could
 *       ask, has more of the log that leads to the newest branch than the winner has.
 *   <li><b>Unfinished copies are never started.</b>
 *   <li><b>A standby cluster is not promoted</b> while it is one.
 *   <li><b>No acknowledged commit is lost</b> where commits wait for standbys: who is promoted has
 *       all of them.
 *   <li><b>What a client sees is never lost</b>, in strict mode: a primary lets clients in only
 *       when whoever may take over has what they find.
 *   <li><b>Commits flow</b>, where only standbys fall silent and one at a time.
 *   <li><b>A restored copy never leads</b>, though standbys replay its log from the archive.
 *   <li><b>Nobody is sent to another's log.</b> PostgreSQL takes a log for the beginning of another
 *       by number and place alone; so an agent gives its server no other upstream whose log isn't
 *       the continuation of its own. An upstream may become such a one later, when two logs have
 *       one number: {@link #summary} counts what came of that.
 * </ol>
 *
 * <p>PostgreSQL gives a promotion the number after its own timeline, so a member that missed a
 * timeline takes its number again, and from then on nothing that a member can ask tells the twins
 * apart: not their numbers, and not always where they begin. The third and the fourth, and in
 * maintenance mode the second, say nothing about logs on such a number; {@link #summary} counts
 * them. Until a promotion skips the numbers in the published history, {@code check_timeline} is
 * what prevents them.
 *
 * <p>An asynchronous failover may lose what hadn't been streamed; what the winner has is kept, by
 * what a promotion is. Nothing here looks at the rules or at what an agent believes.
 */
final class Invariants {

    /** By then a leader has read that the cluster follows a remote, and begins no promotion. */
    private static final long PROMOTION = 15 * SimWorld.SECOND;

    private final Cluster cluster;
    private final Contenders contenders;
    private final KeylessPrimaries keyless;
    private final CommitFlow flow;
    private final Fences fences;
    private final RemoteCommits remoteCommits;
    private final SortedMap<String, Commit> lastCommit = new TreeMap<>();
    private @Nullable Branch newest;
    private @Nullable Branch told;
    private @Nullable Commit owed;
    private long owedUntil;
    private @Nullable String heir;
    private boolean remote;
    private boolean divergedStandbyLeader;
    private long remoteAt;
    private int promotions;
    private int commits;
    private int lostCommits;
    private int acknowledged;
    private int stranded;
    private int mixed;

    private final Acknowledged relied = new Acknowledged();

    /** The member that an operator chose to lead, until its server is a primary. */
    private @Nullable String chosen;

    private int switchovers;

    /** All branches, in the order of their beginnings. */
    private final List<Branch> begun = new ArrayList<>();

    /** Timeline numbers that two branches have. */
    private final SortedSet<Integer> twins = new TreeSet<>();

    /** A commit's place. */
    private record Commit(Branch branch, long at) {}

    Invariants(Cluster cluster) {
        this.cluster = cluster;
        this.contenders = new Contenders(cluster);
        this.keyless = new KeylessPrimaries(cluster);
        this.flow = new CommitFlow(cluster);
        this.fences = new Fences(cluster);
        this.remoteCommits = new RemoteCommits(cluster);
    }

    CommitFlow flow() {
        return flow;
    }

    Fences fences() {
        return fences;
    }

    private SimWorld world() {
        return cluster.world();
    }

    // ---- commits

    void committed(SimServer server) {
        commits++;
        flow.check();
        fences.check();
        cluster.restores().committed(server);
        cluster.upgrades().committed(server);
        boolean leads = cluster.etcd().leader().filter(server.name()::equals).isPresent();
        // such a primary still writes, but nothing that it acknowledges may be lost
        boolean freed =
                cluster.etcd().wasFreed(server.name()) && server.node().guard().withinDeadline();
        if (freed || keyless.isSecondPrimary(server) || cluster.scenario().unfenced() && !leads) {
            return;
        }
        if (cluster.settings().synchronousMode() == SynchronousMode.OFF
                && cluster.scenario().isOrdinaryDay()) {
            relied.add(server.branch(), server.end());
        }
        seen(server);
        lastCommit.put(server.name(), new Commit(server.branch(), server.end()));
        boolean revokedEarly =
                cluster.etcd().brokenPromiseTo().filter(server.name()::equals).isPresent()
                        && server.node().guard().withinDeadline();
        boolean nobodyTook =
                cluster.etcd().leader().isEmpty()
                        || cluster.etcd().term() <= cluster.etcd().restoredAt();
        boolean keptByFailsafe =
                nobodyTook
                        && cluster.settings().failsafeMode()
                        && server.node().guard().withinDeadline();
        if (!leads && !revokedEarly && !keptByFailsafe && !keyless.goesOnWithoutKey(server)) {
            world().violate(
                            "one writer: "
                                    + server.name()
                                    + " commits, and the leader key is held by "
                                    + cluster.etcd().leader().orElse("nobody"));
        }
        boolean twin =
                keyless.goesOnWithoutKey(server) && twins.contains(server.branch().timeline());
        if (newest == null || twin || begun.indexOf(server.branch()) > begun.indexOf(newest)) {
            newest = server.branch();
        } else if (server.branch() != newest) {
            world().violate(
                            "one line: "
                                    + server.name()
                                    + " commits on timeline "
                                    + server.branch()
                                    + ", after "
                                    + newest
                                    + " was begun and written to");
        }
    }

    boolean sawCommits() {
        return commits > 0;
    }

    /** The client was told that its commit is safe. */
    void acknowledged(SimServer server, long at) {
        flow.acknowledged();
        if (cluster.settings().synchronousMode() != SynchronousMode.OFF
                && (!keyless.isSecondPrimary(server) || keyless.missedTheEnd(server))) {
            acknowledged++;
            relied.add(server.branch(), at);
            remoteCommits.acknowledged(server, at);
        }
    }

    /**
     * A client is in: it sees what stood in the log when the server began, whoever has confirmed
     * it. So whoever the sync key lets take over must have that.
     */
    private void seen(SimServer server) {

        if (!cluster.settings().synchronousModeStrict() || !keyless.isGated(server)) {
            return;
        }
        relied.add(server.branch(), server.recovered());
        SyncState key = cluster.etcd().view().sync();
        if (key.modRevision() <= cluster.etcd().restoredAt()) {
            return; // the members know better
        }
        long lacking =
                key.standbys().stream()
                        .map(name -> cluster.server(name.value()))
                        .filter(other ->
                                other != null
                                        && !other.branch()
                                                .holds(
                                                        other.end(),
                                                        server.branch(),
                                                        server.recovered()))
                        .count();
        if (lacking > key.syncQuorum()) {
            world().violate(
                            "what a client sees is never lost: it is in at "
                                    + describe(server)
                                    + ", which began with the log up to "
                                    + server.recovered()
                                    + ", and by "
                                    + key
                                    + " somebody may take over without that");
        }
    }

    void keepsWhatWasAcknowledged(SimServer server) {
        relied.lackedBy(server)
                .ifPresent(lacking ->
                        world().violate(
                                        "no acknowledged commit is lost: "
                                                + describe(server)
                                                + " leads without "
                                                + lacking));
    }

    /** At the end: whatever happened, the leader has what was acknowledged. */
    void leaderKeepsWhatWasAcknowledged() {
        cluster.leader().map(SimNode::server).ifPresent(this::keepsWhatWasAcknowledged);
    }

    /** A failover by hand in maintenance mode may lose something, by the operator's will. */
    private boolean isChosen(String name) {
        FailoverRequest request = cluster.etcd().view().failover();
        return cluster.scenario().weights().containsKey(SimFaults.Kind.MAINTENANCE)
                && request.leader().isEmpty()
                && request.candidate().filter(who -> who.value().equals(name)).isPresent();
    }

    private void leadsByChoice(SimServer server) {
        relied.forgetWhatIsLackedBy(server);
        keyless.forgetReplaced();
        newest = null;
        told = null;
        owed = null;
        chosen = null;
    }

    // ---- servers

    void startOfUnusableData(SimServer server) {
        if (server.unfinished().isPresent()) {
            world().violate(
                            "unfinished copies are never started: "
                                    + server.name()
                                    + " "
                                    + server.unfinished());
        }
    }

    /** Nothing is promised to the clients of a server that was started by hand. */
    void startedByHand(SimServer server) {
        keyless.startedByHand(server);
        fences.startedByHand(server);
    }

    private void mustBeOriginal(SimServer server) {
        if (cluster.server(server.name()) != server) {
            world().violate("one writer: a copy of " + server.name() + " becomes a primary");
        }
    }

    void startedAsPrimary(SimServer server) {
        mustBeOriginal(server);
        keyless.startedAsPrimary(server);
        if (server.generation() > 0 && !begun.contains(server.branch())) {
            cluster.archive().addUpTo(server.branch().timeline());
            begins(server.branch());
        }
        Branch branch = server.branch();
        if (!branch.writer().equals(server.name())) {
            world().violate(
                            "one line: "
                                    + server.name()
                                    + " starts as a primary on timeline "
                                    + branch
                                    + ", which another began");
        }
        if (branch.timeline() == 1 && !begun.contains(branch)) {
            begun.add(branch);
        }
    }

    void promoted(SimServer server) {
        if (server.node().onRealStore()) {
            return; // these checks read the simulated etcd
        }
        mustBeOriginal(server);
        promotions++;
        Branch branch = server.branch();
        if (SimArchive.isOfCopy(branch) && !cluster.archive().copyAccepted()) {
            world().violate(
                            "a restored copy never leads: "
                                    + server.name()
                                    + " is promoted with its log");
        }
        begins(branch);
        cluster.restores().promoted(server);
        if (server.name().equals(chosen)) {
            leadsByChoice(server);
        }
        boolean leads = cluster.etcd().leader().filter(server.name()::equals).isPresent();
        if (!keyless.isSecondPrimary(server)) { // that one is checked if it takes the key
            keepsWhatWasAcknowledged(server);
        }
        if (remote && server.writable() && server.promotionAskedAt() - remoteAt > PROMOTION) {
            world().violate(
                            "a standby cluster is not promoted: "
                                    + server.name()
                                    + " becomes a primary");
        }
        if (server.writable()
                && !leads
                && !server.node().guard().withinDeadline()
                && !server.node().inMaintenance()
                && server.node().looksAfterItself()) {
            world().violate(
                            "one writer: "
                                    + server.name()
                                    + " becomes a primary, and the leader key is held by "
                                    + cluster.etcd().leader().orElse("nobody"));
        }
        if (leads) {
            told = branch;
        }
        if (server.name().equals(heir)) { // not a former leader's late promotion
            keepsWhatWasHandedOver(server);
        }
        lastCommit.values().forEach(commit -> lostCommits += holds(server, commit) ? 0 : 1);
    }

    private void begins(Branch branch) {
        if (begun.stream().anyMatch(other -> other.timeline() == branch.timeline())) {
            twins.add(branch.timeline());
            world().trace(() -> "timeline " + branch.timeline() + " exists twice");
        }
        begun.add(branch);
    }

    private void keepsWhatWasHandedOver(SimServer server) {
        Commit mustHave = owed;
        owed = null;
        if (mustHave != null && !holds(server, mustHave) && !onTwin(server)) {
            world().violate(
                            "a switchover loses nothing: "
                                    + server.name()
                                    + " is promoted at "
                                    + server.end()
                                    + " without the commit at "
                                    + mustHave.at());
        }
    }

    /** Whether a number on the way to the server's branch was given away twice. */
    private boolean onTwin(SimServer server) {
        return twins.contains(server.branch().timeline())
                || server.branch().history().entries().stream()
                        .anyMatch(entry -> twins.contains(entry.timeline()));
    }

    private static boolean holds(SimServer server, Commit commit) {
        return server.branch().holds(server.end(), commit.branch(), commit.at());
    }

    // ---- the leader key

    /** A leader gives its key away, at the store. */
    void released(String name) {
        contenders.released(name);
        SimServer server = cluster.server(name);
        Optional<FailoverRequest> request =
                cluster.etcd().entry("failover").map(e -> (FailoverRequest) e.value());
        SimNode node = cluster.node(name);
        boolean planned =
                server != null
                        && node != null
                        && !node.stopping()
                        && server.state() == ClusterState.SHUT_DOWN
                        && server.plannedStop()
                        && request.flatMap(FailoverRequest::leader)
                                .filter(leader -> leader.value().equals(name))
                                .isPresent();
        if (server != null && planned && !remote) {
            switchovers++;
            owedUntil =
                    world().now()
                            + cluster.scenario().ttl().toNanos()
                                    * 99
                                    / 100; // clocks differ in rate

            Commit last = lastCommit.get(name);
            owed = last != null && holds(server, last) ? last : null;
            heir = null;
        }
    }

    /** A member takes the free key, at the store. */
    void acquired(String name) {
        fences.acquired(name);
        SimNode winner = cluster.node(name);
        if (winner != null && cluster.restores().acquiredWithoutElection(winner)) {
            return;
        }
        if (isChosen(name)) {
            keyless.chosen(name);
        } else {
            keyless.elected(name);
        }
        chosen = isChosen(name) || name.equals(chosen) ? name : null; // its promotion may fail
        if (winner != null && winner.server().primary()) {
            if (chosen != null) {
                leadsByChoice(winner.server());
                told = winner.server().branch(); // as after a promotion
            }
            keepsWhatWasAcknowledged(winner.server());
            if (cluster.scenario().has(SimFaults.Kind.MAINTENANCE)
                    && (isHiddenFrom(winner) || looksPromotedByHand(winner))) {
                newest = null;
            }
        }
        if (heir == null ? world().now() > owedUntil : !heir.equals(name)) {
            owed = null; // the one that was to take over is lost: what follows is a failover
        }
        heir = name;
        if (remote && winner != null && (hasLeft(winner, newest) || hasLeft(winner, told))) {
            divergedStandbyLeader = true;
        }
        if (winner == null || newest == null || remote || winner.server().primary()) {
            owed = null;
            return;
        }
        for (SimNode other : cluster.nodes()) {
            if (other == winner || !contenders.couldTakePart(winner, other)) {
                continue;
            }
            // a branch may be begun, and told to the others, without a commit ever: who goes by
            // what was told is right, too
            boolean better =
                    !onTwin(winner.server())
                            && !onTwin(other.server())
                            && has(newest, other, winner)
                            && (told == null || has(told, other, winner));
            if (better) {
                world().violate(
                                "the best wins: "
                                        + describe(winner.server())
                                        + " takes the key, though "
                                        + describe(other.server())
                                        + " could be asked; the newest branch is "
                                        + newest);
            }
        }
    }

    /**
     * A standby cluster judges WAL by its remote, which never answers here. So a diverged member
     * can lead, and publish a position that no member reaches later.
     */
    boolean hadDivergedStandbyLeader() {
        return divergedStandbyLeader;
    }

    /**
     * Whether neither etcd nor its writer shows the newest branch. Losing it is an asynchronous
     * failover.
     */
    private boolean isHiddenFrom(SimNode winner) {
        SimNode writer = newest == null ? null : cluster.node(newest.writer());
        return newest != null
                && writer != null
                && cluster.settings().synchronousMode() == SynchronousMode.OFF
                && cluster.etcd().view().history().clusterTimeline() < newest.timeline()
                && !contenders.couldAnswer(winner, writer);
    }

    /**
     * Without synchronous replication, an operator may start a later timeline than the cluster's.
     */
    private boolean looksPromotedByHand(SimNode winner) {
        return cluster.settings().synchronousMode() == SynchronousMode.OFF
                && winner.server().branch().timeline()
                        > cluster.etcd().view().history().clusterTimeline();
    }

    /**
     * Whether an operator's candidate took the key and never published its timeline. It may need a
     * second request.
     */
    boolean hasUnfinishedChoice() {
        return chosen != null
                || told != null
                        && cluster.scenario().has(SimFaults.Kind.MAINTENANCE)
                        && told.timeline() < cluster.etcd().view().history().clusterTimeline();
    }

    private static boolean hasLeft(SimNode node, @Nullable Branch line) {
        return line != null && !line.continues(node.server().branch(), node.server().end());
    }

    private static String describe(SimServer server) {
        return server.name() + " on " + server.branch() + " at " + server.end();
    }

    /** Whether one has more than the other of the log that leads to a branch. */
    private static boolean has(Branch line, SimNode one, SimNode other) {
        return line.agreesWith(one.server().branch(), one.server().end())
                > line.agreesWith(other.server().branch(), other.server().end());
    }

    // ---- what the faults tell

    void mishaps(boolean now) {
        contenders.mishaps(now);
    }

    /**
     * Who leads a standby cluster needn't be the best, since the remote has all; and of what a
     * hand-over began before, nothing is owed any more.
     */
    void remote(boolean now) {
        remote = now;
        remoteAt = world().now();
        owed = null;
        requested();
    }

    void requested() {
        contenders.requested();
    }

    /** Nobody could know better: what the member lacks that was chosen is lost by that. */
    void operatorChose() {
        requested();
        relied.clear();
        owed = null;
    }

    /**
     * A restore, an upgrade or an undo has passed its point of no return. {@link RestoreInvariants}
     * checks the kept commits.
     */
    void dataReplaced() {
        relied.clear();
        newest = null;
        told = null;
        owed = null;
    }

    // ---- for people

    /** An agent tells its server whom to follow from now on; that one's log is another. */
    void sentTo(SimServer standby, SimServer source) {
        if (remote || standby.node().startedInStandbyCluster()) {
            return; // the members' logs are the remote's, and that one is asked
        }
        world().violate(
                        "nobody is sent to another's log: "
                                + describe(standby)
                                + " is to follow "
                                + describe(source));
    }

    /** A sender took a standby's log for the beginning of its own, and it is another's. */
    void mixed() {
        mixed++;
    }

    void stranded() {
        stranded++;
    }

    String summary() {
        return commits
                + " commits, "
                + acknowledged
                + " of them acknowledged by standbys, "
                + promotions
                + " promotions, "
                + fences.count()
                + " fast failovers, "
                + switchovers
                + " switchovers, "
                + lostCommits
                + " times a last commit lost by failover, "
                + twins.size()
                + " timeline numbers used twice, "
                + mixed
                + " logs mixed by that, "
                + stranded
                + " looks at a standby whose log is gone";
    }
}
