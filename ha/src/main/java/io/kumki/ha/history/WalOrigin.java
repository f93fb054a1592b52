package io.kumki.ha.history;

import io.kumki.dcs.cluster.HostSpelling;
import io.kumki.dcs.cluster.Lineage;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Upstream;
import java.util.Optional;

/**
 * Follows which member wrote the local WAL ({@link Lineage}), and tells when it must be compared.
 */
public final class WalOrigin {

    /** The timeline that bootstrap begins. It is unique, because no promotion leads to it. */
    private static final int FIRST = 1;

    private WalOrigin() {}

    /** The lineage after this turn's observation. */
    public static Optional<Lineage> refresh(Situation s) {
        Optional<Lineage> known = s.memory().history().lineage();
        if (s.server().primary()) {
            return Optional.of(new Lineage(s.me(), s.timeline()));
        }
        Optional<LocalServer.Receiver> receiver =
                s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                        ? standby.receiver().filter(LocalServer.Receiver::streaming)
                        : Optional.empty();
        if (receiver.isEmpty()) {
            return known;
        }
        int timeline = Comparison.leaderTimeline(s);
        if (!s.otherLeads()
                || !receivesFromLeader(s)
                || timeline == 0
                || s.timeline() != timeline) {
            return known.map(before -> mixed(s, before, sender(s, receiver.get())));
        }
        Lineage now = new Lineage(s.cluster().leader().orElseThrow(), timeline);
        boolean contradicts =
                known.filter(before -> before.timeline() == timeline)
                        .filter(before -> !before.leader().equals(now.leader()))
                        .isPresent();
        return contradicts && !Comparison.fits(s) ? known : Optional.of(now);
    }

    /** What this member publishes as {@link Member#walOrigin}. */
    public static Optional<Lineage> received(Situation s, Optional<Lineage> lineage) {
        if (s.server().standby()) {
            return lineage.filter(
                    line -> line.timeline() == s.timeline() && !line.leader().equals(s.me()));
        }
        return s.memory().history().received().filter(_ -> s.server().running());
    }

    /**
     * Whether the same leader wrote the WAL of this standby and of that member, on this standby's
     * timeline. Then one WAL is a prefix of the other, and PostgreSQL itself refuses to stream if
     * this one passes the fork.
     */
    public static boolean isSharedWith(Situation s, Member other) {
        return s.server().standby()
                && other.walOrigin().isPresent()
                && other.walOrigin().equals(s.memory().history().received());
    }

    /** In a cascade, an upstream that doesn't stream itself may have a former leader's WAL. */
    private static boolean receivesFromLeader(Situation s) {
        return s.surelyFollowsTarget()
                && Following.cascade(s)
                        .flatMap(Upstream::member)
                        .flatMap(s.cluster()::member)
                        .map(Member::streams)
                        .orElse(true);
    }

    /**
     * While etcd is unreachable, a server keeps its configured upstream. If another member wrote
     * the earlier WAL, the result counts as this member's. It is then compared before any leader is
     * followed.
     */
    private static Lineage mixed(Situation s, Lineage before, Optional<MemberName> sender) {
        MemberName leader = before.leader();
        int timeline = before.timeline();
        boolean another =
                sender.filter(from -> !from.equals(leader))
                        .filter(from -> !s.self().tags().replicatefrom().equals(Optional.of(from)))
                        .filter(from -> !passesOn(s, from, before))
                        .isPresent();
        return another && timeline > FIRST && s.timeline() == timeline
                ? new Lineage(s.me(), timeline)
                : before;
    }

    /** Around an election, standbys stream the former leader's WAL from each other. */
    private static boolean passesOn(Situation s, MemberName sender, Lineage line) {
        return !s.etcdSilent()
                && s.cluster().member(sender).flatMap(Member::walOrigin).equals(Optional.of(line));
    }

    /** The member that a stream comes from, if its address is one of theirs. */
    private static Optional<MemberName> sender(Situation s, LocalServer.Receiver receiver) {
        return OtherMembers.everKnown(s, false).values().stream()
                .filter(member ->
                        Following.upstream(s.self(), member)
                                .filter(upstream -> upstream.port() == receiver.senderPort())
                                .filter(upstream ->
                                        HostSpelling.same(upstream.host(), receiver.senderHost()))
                                .isPresent())
                .map(Member::name)
                .findFirst();
    }

    /** Records the source before a clone or rewind. */
    public static Memory copies(Situation s, Memory memory, Optional<Upstream> source) {
        int timeline = Comparison.leaderTimeline(s);
        return memory.inHistory(it ->
                it.withLineage(
                        source.flatMap(Upstream::member)
                                .filter(member ->
                                        s.cluster().leadership().heldBy(member) && timeline > 0)
                                .map(leader -> new Lineage(leader, timeline))));
    }

    /**
     * Whether the local WAL may differ from the leader's although the timeline numbers match.
     *
     * @param own the local timeline
     */
    public static boolean doubtful(Situation s, int own) {
        if (s.followsRemote() || !s.otherLeads() || s.self().tags().nostream()) {
            return false;
        }
        Optional<Lineage> known = known(s, own);
        if (known.isPresent()) {
            MemberName writer = known.get().leader();
            return !stillWrites(s, known.get()) && (writer.equals(s.me()) || own > FIRST);
        }
        // a former primary that an earlier agent started without an upstream
        return s.server().control().filter(LocalServer.ControlData::alone).isPresent();
    }

    /** A member that leads again may have been rewound since, and so have lost what it wrote. */
    private static boolean stillWrites(Situation s, Lineage line) {
        int timeline = Comparison.leaderTimeline(s);
        return s.cluster().leadership().heldBy(line.leader())
                && (timeline == 0 || timeline == line.timeline())
                && s.cluster()
                        .member(line.leader())
                        .map(leader -> leader.status().role())
                        .filter(role -> role.is(ServerRole.REPLICA, ServerRole.STANDBY_LEADER))
                        .isEmpty();
    }

    /**
     * Whether there is evidence of different WAL. Such a server never follows without a comparison.
     *
     * @param own the local timeline
     */
    static boolean suspected(Situation s, int own) {
        int leaders = Comparison.leaderTimeline(s); // 0 while its server doesn't answer
        boolean ofAnotherWriter =
                known(s, own)
                        .filter(line ->
                                line.leader().equals(s.me()) || own == leaders || leaders == 0)
                        .isPresent();
        return doubtful(s, own) && (ofAnotherWriter || known(s, own).isEmpty());
    }

    /**
     * Whether this agent hasn't seen yet which member wrote the local WAL. The server may keep its
     * upstream, but gets a new one only after a comparison.
     *
     * @param own the local timeline
     */
    public static boolean unknown(Situation s, int own) {
        return own > FIRST
                && !s.followsRemote()
                && s.otherLeads()
                && !s.self().tags().nostream()
                && known(s, own).isEmpty();
    }

    /**
     * Whether the local WAL came from the leader in the key {@code sync}. Votes compare only
     * positions, which say nothing about WAL of a timeline that an operator gave up.
     */
    public static boolean isOfSyncLeader(Situation s) {
        return s.timeline() <= Math.max(FIRST, s.cluster().history().clusterTimeline())
                && (s.timeline() == FIRST
                        || known(s, s.timeline())
                                .map(Lineage::leader)
                                .equals(s.cluster().sync().leader()));
    }

    /**
     * The leader that wrote this standby's WAL on its timeline; empty if this agent hasn't seen
     * that.
     */
    public static Optional<MemberName> writer(Situation s) {
        return known(s, s.timeline())
                .filter(_ -> s.server().standby())
                .map(Lineage::leader)
                .filter(name -> !name.equals(s.me()));
    }

    /**
     * Whether another standby on the same timeline has the same WAL as this one. After a restart of
     * the agent, the key {@code sync} still shows which leader a synchronous standby has followed.
     *
     * @param itsWriter what the other one reports as its {@link #writer}
     */
    public static boolean shares(Situation s, Optional<String> itsWriter) {
        SyncState sync = s.cluster().sync();
        if (known(s, s.timeline()).isPresent() || !sync.standbys().contains(s.me())) {
            return itsWriter.isPresent() && itsWriter.equals(writer(s).map(MemberName::value));
        }
        return itsWriter.isEmpty()
                ? s.timeline() == FIRST
                : itsWriter.equals(sync.leader().map(MemberName::value));
    }

    private static Optional<Lineage> known(Situation s, int own) {
        return s.memory().history().lineage().filter(line -> line.timeline() == own);
    }
}
