package io.kumki.ha.history;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Self;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Which server a standby follows. */
public final class Following {

    private static final int DEFAULT_PORT = 5432;

    private Following() {}

    /**
     * The {@link #feeder} if there is one, otherwise the leader if that is another member. With the
     * tag {@code nostream}, only the archive. In a standby cluster the leader follows the remote,
     * and so do all members while there is no leader.
     */
    public static StandbyTarget target(Situation s) {
        Optional<StandbyTarget.Archive> archive =
                s.settings().standbyCluster().map(RemoteSource::archive);
        if (s.self().tags().nostream()) {
            return new StandbyTarget(StandbyTarget.Source.ARCHIVE, Optional.empty(), archive);
        }
        if (s.followsRemote() && s.iHoldKey()) {
            return RemoteSource.target(s.self(), s.settings().standbyCluster().get());
        }
        if (s.followsRemote() && longWithoutLeader(s)) {
            return RemoteSource.meanwhile(s.self(), s.settings().standbyCluster().get());
        }
        Optional<Upstream> member = cascade(s).or(() -> leader(s.self(), s.cluster()));
        return new StandbyTarget(
                member.isPresent() ? StandbyTarget.Source.MEMBER : StandbyTarget.Source.LAST,
                member,
                archive);
    }

    /**
     * Standbys keep their upstream during a short election. If it fails, the members of a standby
     * cluster get missing WAL from the remote.
     */
    public static boolean longWithoutLeader(Situation s) {
        return s.vacant()
                && !s.paused()
                && s.memory()
                        .election()
                        .vacancy()
                        .map(vacancy -> s.since(vacancy.sinceNanos()))
                        .filter(vacant -> vacant.compareTo(s.settings().timing().loopWait()) > 0)
                        .isPresent();
    }

    /**
     * The target of a standby that must start before its upstream is known. It keeps its last
     * upstream, unless its data was copied since. That upstream may have other WAL under the same
     * timeline number.
     */
    public static StandbyTarget noUpstream(Situation s) {
        boolean copied =
                s.memory().rejoin().rewound()
                        || s.server()
                                .control()
                                .filter(LocalServer.ControlData::backupLabel)
                                .isPresent();
        return new StandbyTarget(
                copied ? StandbyTarget.Source.ARCHIVE : StandbyTarget.Source.LAST,
                Optional.empty(),
                s.settings().standbyCluster().map(RemoteSource::archive));
    }

    /**
     * The server to compare with and to rewind to: the leader, or the remote of a standby cluster.
     */
    public static Optional<Upstream> reference(Situation s) {
        return s.followsRemote()
                ? RemoteSource.upstream(s.self(), s.settings().standbyCluster().get())
                : leader(s.self(), s.cluster());
    }

    /** The other standby that this one streams from, if it has one. */
    public static Optional<Upstream> cascade(Situation s) {
        return feeder(s.me(), s.self().tags(), s.cluster())
                .filter(member -> !s.cluster().leadership().heldBy(member.name()))
                .filter(member -> !avoided(s, member.name()))
                .flatMap(member -> upstream(s.self(), member));
    }

    /**
     * The member that the tag {@code replicatefrom} names, if its server is running or starting, it
     * isn't on a foreign timeline, and the cascade has no cycle. Empty if the leader is the
     * upstream.
     */
    public static Optional<Member> feeder(MemberName fed, Tags tags, ClusterView cluster) {
        return tags.replicatefrom()
                .filter(name -> !name.equals(fed))
                .flatMap(cluster::member)
                .filter(member -> isUp(member.status().state()))
                .filter(member ->
                        !TimelineCheck.isUnknownToLeader(cluster, member.wal().timeline()))
                .filter(member -> !inCircle(fed, member, cluster));
    }

    private static boolean avoided(Situation s, MemberName name) {
        return s.memory()
                .standby()
                .avoided()
                .filter(avoided -> avoided.member().equals(name))
                .filter(avoided -> avoided.untilNanos() - s.nowNanos() > 0)
                .isPresent();
    }

    /** The leader as a source to compare with, rewind to or clone from; see {@link #reference}. */
    public static Optional<Upstream> leader(Self self, ClusterView cluster) {
        return cluster.leaderMember()
                .filter(member -> !member.name().equals(self.name()))
                .flatMap(member -> upstream(self, member));
    }

    /** Where a member's server is reached; empty if it published no usable address. */
    public static Optional<Upstream> upstream(Self self, Member member) {
        return member.addresses()
                .connUrl()
                .flatMap(Following::parse)
                .map(place ->
                        new Upstream(
                                Optional.of(member.name()),
                                place.host(),
                                place.port(),
                                place.database(),
                                self.slots().used()
                                        ? Optional.of(SlotNames.of(self.name()))
                                        : Optional.empty()));
    }

    /**
     * Whether {@code member} gets its WAL from {@code me}, or from a circle; the leader gets none.
     */
    private static boolean inCircle(MemberName me, Member member, ClusterView cluster) {
        Optional<Member> step = Optional.of(member);
        for (int hops = 0; step.isPresent() && hops <= cluster.members().size(); hops++) {
            if (cluster.leadership().heldBy(step.get().name())) {
                return false;
            }
            Optional<MemberName> next = step.get().tags().replicatefrom();
            if (next.isEmpty()) {
                return false;
            }
            if (next.get().equals(me)) {
                return true;
            }
            step = next.flatMap(cluster::member);
        }
        return step.isPresent();
    }

    /** The database by which this member's server is reached. */
    static String ownDatabase(Self self) {
        return self.addresses()
                .connUrl()
                .flatMap(Following::parse)
                .map(Place::database)
                .orElse("postgres");
    }

    /** What a member's {@code conn_url} says. */
    private record Place(String host, int port, String database) {}

    private static Optional<Place> parse(String url) {
        try {
            URI uri = new URI(url);
            String path = uri.getPath();
            return UrlPlace.of(uri)
                    .map(place ->
                            new Place(
                                    place.host(),
                                    place.port().orElse(DEFAULT_PORT),
                                    path == null || path.length() < 2
                                            ? "postgres"
                                            : path.substring(1)));
        } catch (URISyntaxException _) {
            return Optional.empty();
        }
    }

    /** Whether a server feeds others now, or does so again in a moment. */
    private static boolean isUp(ServerState state) {
        return state.is(ServerState.RUNNING, ServerState.STARTING, ServerState.RESTARTING);
    }

    /** The standbys between this member and the leader, the nearest first. */
    public static List<Member> feeders(Situation s) {
        List<Member> chain = new ArrayList<>();
        Optional<Member> next = feeder(s.me(), s.self().tags(), s.cluster());
        while (next.isPresent()
                && !s.cluster().leadership().heldBy(next.get().name())
                && chain.size() <= s.cluster().members().size()) {
            chain.add(next.get());
            next = feeder(next.get().name(), next.get().tags(), s.cluster());
        }
        return chain;
    }
}
