package io.kumki.ha;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.GuardStatus;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.LineRecord;
import io.kumki.dcs.cluster.Lineage;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.ReplicationState;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.dcs.cluster.Volumes;
import io.kumki.dcs.cluster.WaitLimit;
import io.kumki.ha.keys.RollbackMark;
import io.kumki.ha.model.CleanShutdown;
import io.kumki.ha.model.Crashes;
import io.kumki.ha.model.DamagedWal;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.ElectionMemory;
import io.kumki.ha.model.Health;
import io.kumki.ha.model.IgnoredSlot;
import io.kumki.ha.model.LeaderMemory;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.ControlData;
import io.kumki.ha.model.LocalServer.DataDirectory;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.Machines;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.PromotionTries;
import io.kumki.ha.model.Rejoin;
import io.kumki.ha.model.Self;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Stall;
import io.kumki.ha.model.StoreTrust;
import io.kumki.ha.model.SyncLeave;
import io.kumki.ha.model.TargetCheck;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Situations that state only what differs from a healthy cluster: n1 leads on timeline 2 at
 * position 1000, n2 and n3 stream from it.
 */
public final class Situations {
    public static final String SYSID = "7000000000000000001";
    public static final long NOW = Duration.ofHours(1).toNanos();
    static final Instant WALL = Instant.parse("2026-01-02T03:04:05Z");
    public static final Lsn POSITION = new Lsn(1000);
    public static final long REQUEST_REVISION = 77;
    public static final LocalServer.ServerInfo INFO = info(List.of("n1", "n2", "n3"));

    /** A server to which these members' receivers are connected. */
    public static LocalServer.ServerInfo info(List<String> streaming) {
        return new LocalServer.ServerInfo(
                "2026-01-01 00:00:00.000000+00:00",
                150004,
                streaming.stream().map(Situations::sender).toList(),
                SyncSetting.NONE,
                "",
                Optional.empty());
    }

    private static LocalServer.Sender sender(String name) {
        return new LocalServer.Sender(
                "replicator",
                name,
                Optional.empty(),
                "streaming",
                "async",
                0,
                POSITION,
                POSITION,
                POSITION,
                name);
    }

    private MemberName me;
    private Optional<String> initialize = Optional.of(SYSID);
    private Leadership leadership;
    private final SortedMap<MemberName, Member> members = new TreeMap<>();
    private Optional<DynamicConfig> config = Optional.of(new DynamicConfig(Map.of("ttl", 30), 1));
    private FailoverRequest failover = FailoverRequest.NONE;
    private SyncState sync = SyncState.NONE;
    private ClusterStatus status =
            new ClusterStatus(Optional.of(POSITION), new TreeMap<>(), List.of());
    private TimelineHistory history =
            new TimelineHistory(
                    true,
                    List.of(
                            new TimelineHistory.Entry(
                                    1, new Lsn(500), "", Optional.empty(), Optional.empty())));
    private Optional<SortedMap<MemberName, String>> failsafe = Optional.empty();
    private final Map<String, Object> settings = new TreeMap<>();
    private Tags tags = Tags.NONE;
    private boolean mayBootstrap = true;
    private boolean customBootstrap;
    private boolean clonesWithoutSource;
    private Optional<String> unfit = Optional.empty();
    private Optional<String> unguarded = Optional.empty();
    private Optional<String> namesake = Optional.empty();
    private boolean newcomer;
    private boolean citus;
    private Self.RejoinPolicy rejoin = new Self.RejoinPolicy(true, false, false);
    private DataDirectory data;
    private Postmaster postmaster = Postmaster.RUNNING;
    private Health health = Health.UNKNOWN;
    private Optional<Answer> answer;
    private TargetCheck targetCheck = TargetCheck.FOLLOWS;
    private Situation.Lease lease = Situation.Lease.NONE;
    private Optional<Situation.Ongoing> ongoing = Optional.empty();
    private Optional<OperatorCommand> command = Optional.empty();
    private Optional<SortedMap<MemberName, PeerAnswer>> peers = Optional.empty();
    private Memory memory =
            Memory.FRESH
                    .inLifecycle(it -> it.withBegunNanos(OptionalLong.of(0)))
                    .inLeader(it -> it.withLeadLapsed(false));
    private Instant wall = WALL;
    private long now = NOW;

    private final TreeMap<String, Boolean> slotsReady = new TreeMap<>();
    private boolean clientsHeldOff;
    private boolean refuses;
    private Machines machines = Machines.ANSWERING;
    private boolean promotionAsked;
    private Self.SlotPolicy slotPolicy =
            new Self.SlotPolicy(
                    true,
                    new TreeMap<>(),
                    List.of(
                            new IgnoredSlot(
                                    Optional.of("keepme"),
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.empty())));

    public Situations permanent(String name, PermanentSlot slot) {
        TreeMap<String, PermanentSlot> permanent = new TreeMap<>(slotPolicy.permanent());
        permanent.put(name, slot);
        slotPolicy = new Self.SlotPolicy(true, permanent, slotPolicy.ignored());
        return this;
    }

    /** A permanent logical slot, and whether a promotion here would lose nothing of it. */
    public Situations logicalSlot(String name, boolean ready) {
        slotsReady.put(name, ready);
        return permanent(name, new PermanentSlot.Logical("app", "pgoutput"));
    }

    public Situations ignoring(IgnoredSlot ignored) {
        slotPolicy = new Self.SlotPolicy(true, slotPolicy.permanent(), List.of(ignored));
        return this;
    }

    private Situations(String name, Answer answer, boolean standbySignal) {
        this.me = new MemberName(name);
        this.leadership = new Leadership.Held(new MemberName("n1"), 5, 6, 7);
        this.answer = Optional.of(answer);
        this.data = new DataDirectory.Initialized(control(ClusterState.IN_PRODUCTION, false));
        if (standbySignal) {
            data = new DataDirectory.Initialized(control(ClusterState.IN_ARCHIVE_RECOVERY, true));
        }
        member("n1", "primary", Tags.NONE);
        member("n2", "replica", Tags.NONE);
        member("n3", "replica", Tags.NONE);
    }

    /** This member is n1: a primary with the key and 20 s of lease. */
    public static Situations leader() {
        return new Situations("n1", new Answer.Primary(INFO, 2, POSITION, List.of()), false)
                .leaseLeft(Duration.ofSeconds(20));
    }

    /** This member is n2: a standby that streams from n1. */
    public static Situations standby() {
        return new Situations("n2", standbyAnswer(1000, true), true);
    }

    /** A streaming standby with a transaction that is a minute old. */
    public static Situations standbyWithReader() {
        LocalServer.ServerInfo info =
                new LocalServer.ServerInfo(
                        INFO.postmasterStartTime(),
                        INFO.version(),
                        List.of(),
                        INFO.sync(),
                        "",
                        Optional.of(Duration.ofMinutes(1)));
        return standby().answers(standbyAnswer(1000, true).withInfo(info));
    }

    public static Answer.Standby standbyAnswer(
            long position, boolean streams, LocalServer.Slot... slots) {
        Optional<LocalServer.Receiver> receiver =
                streams
                        ? Optional.of(
                                new LocalServer.Receiver("streaming", "h", 5432, "", Lsn.ZERO))
                        : Optional.empty();
        return new Answer.Standby(
                INFO,
                2,
                new Lsn(position),
                new Lsn(position),
                Optional.empty(),
                false,
                receiver,
                false,
                false,
                List.of(slots),
                true);
    }

    /** One that applies what it gets only later, and gets nothing now. */
    public static Answer.Standby delayedAnswer() {
        return new Answer.Standby(
                INFO,
                2,
                new Lsn(1000),
                new Lsn(900),
                Optional.empty(),
                false,
                Optional.empty(),
                false,
                true,
                List.of(),
                true);
    }

    static ControlData control(ClusterState state, boolean standbySignal) {
        return new ControlData(
                SYSID,
                state,
                1,
                POSITION,
                Lsn.ZERO,
                0,
                standbySignal,
                false,
                false,
                true,
                false,
                false,
                false);
    }

    public static PeerAnswer.Reached peer(long position) {
        return peer(false, position, 2, Tags.NONE);
    }

    public static PeerAnswer.Reached peerWithReady(Tags tags, String... slots) {
        return new PeerAnswer.Reached(
                false,
                ServerState.RUNNING,
                POSITION,
                2,
                tags,
                false,
                new TreeSet<>(List.of(slots)),
                true,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false,
                Optional.empty(),
                0,
                Optional.empty(),
                POSITION);
    }

    /** Started a moment ago: it may have more than it has replayed. */
    public static PeerAnswer.Reached restartedPeer(long position) {
        return new PeerAnswer.Reached(
                false,
                ServerState.RUNNING,
                new Lsn(position),
                2,
                Tags.NONE,
                false,
                new TreeSet<>(),
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false,
                Optional.empty(),
                0,
                Optional.empty(),
                new Lsn(position));
    }

    public static PeerAnswer.Reached peer(boolean primary, long position, int timeline, Tags tags) {
        return new PeerAnswer.Reached(
                primary,
                ServerState.RUNNING,
                new Lsn(position),
                timeline,
                tags,
                false,
                new TreeSet<>(),
                true,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false,
                Optional.empty(),
                0,
                Optional.empty(),
                new Lsn(position));
    }

    /** A standby that runs and receives nothing, or is on this timeline. */
    public Situations streams(String name, Optional<String> replicationState, int timeline) {
        Member member = Objects.requireNonNull(members.get(new MemberName(name)));
        members.put(
                member.name(),
                new Member(
                        member.name(),
                        member.addresses(),
                        member.status(),
                        new Member.WalProgress(
                                member.wal().location(),
                                Optional.empty(),
                                Optional.empty(),
                                replicationState.map(ReplicationState::new),
                                timeline),
                        member.tags(),
                        member.leaseId()));
        return this;
    }

    public Situations member(String name, String role, Tags memberTags) {
        MemberName key = new MemberName(name);
        Member.Addresses addresses =
                new Member.Addresses(
                        Optional.of("postgres://" + name + ":5432/postgres"),
                        Optional.of("http://" + name + ":8008/patroni"),
                        Optional.empty());
        Member.WalProgress wal =
                new Member.WalProgress(
                        Optional.of(POSITION),
                        Optional.empty(),
                        Optional.empty(),
                        role.equals("replica")
                                ? Optional.of(ReplicationState.STREAMING)
                                : Optional.empty(),
                        2);
        members.put(
                key,
                new Member(
                        key,
                        addresses,
                        Member.Status.of(ServerState.RUNNING, new ServerRole(role), "4.1.4"),
                        wal,
                        memberTags,
                        9));
        return this;
    }

    /** A member that publishes the state of a base backup. */
    public Situations copying(String name) {
        return change(
                name,
                old ->
                        new Member(
                                old.name(),
                                old.addresses(),
                                Member.Status.of(
                                        ServerState.CREATING_REPLICA, ServerRole.REPLICA, "4.1.4"),
                                old.wal(),
                                old.tags(),
                                old.leaseId()));
    }

    public Situations change(String name, UnaryOperator<Member> change) {
        members.computeIfPresent(new MemberName(name), (_, old) -> change.apply(old));
        return this;
    }

    /** One letter for the site of each member from n1 on, or a dash for none. */
    public Situations sites(String letters) {
        for (int i = 0; i < letters.length(); i++) {
            Optional<Site> site =
                    Optional.of(new Site(letters.substring(i, i + 1)))
                            .filter(one -> !one.value().equals("-"));
            change("n" + (i + 1), member -> member.withSite(site));
        }
        return this;
    }

    public Situations currentSite(String site) {
        status = status.withCurrentSite(Site.parse(site));
        return this;
    }

    public Situations requestedSite(String site) {
        failover = failover.withSite(Site.parse(site));
        return this;
    }

    public Situations without(String name) {
        members.remove(new MemberName(name));
        return this;
    }

    /** This member is another one, and leads. */
    public Situations named(String name) {
        me = new MemberName(name);
        return held(name);
    }

    public Situations held(String name) {
        leadership = new Leadership.Held(new MemberName(name), 5, 6, 7);
        return this;
    }

    /** The leader key is free, and this member has confirmed that one in failsafe mode. */
    public Situations promisedTo(String name) {
        leadership = new Leadership.Held(new MemberName(name), 0, 0, 0);
        return this;
    }

    /** Another instant than {@link #NOW}. */
    public Situations at(long nanos) {
        now = nanos;
        return this;
    }

    public Situations vacant() {
        return vacantFor(Duration.ofSeconds(1));
    }

    public Situations silent() {
        leadership = new Leadership.Unknown("etcd silent", true);
        return this;
    }

    /** The store answered, and what it said leaves the lead in doubt. */
    public Situations inDoubt(String why) {
        leadership = new Leadership.Unknown(why, false);
        return this;
    }

    /** The option is on, and all members announce it. */
    public Situations fastFailover() {
        members.replaceAll((name, old) ->
                withGuard(
                        old,
                        new GuardStatus(
                                Optional.of(guardKey(name.value())), List.of(), Optional.empty())));
        return set("fast_failover", true);
    }

    public Situations silentMachine(String... names) {
        machines =
                new Machines(
                        Stream.of(names).map(MemberName::new).collect(Collectors.toSet()),
                        machines.shortLease());
        return this;
    }

    public static Member withGuard(Member member, GuardStatus guard) {
        return announcing(member, Optional.of(guard), member.status().seenRevision());
    }

    public static Member withSeenRevision(Member member, long revision) {
        return announcing(member, member.status().guard(), revision);
    }

    private static Member announcing(Member member, Optional<GuardStatus> guard, long revision) {
        Member.Status old = member.status();
        return member.withLeaseId(7)
                .withStatus(
                        new Member.Status(
                                old.state(),
                                old.role(),
                                old.version(),
                                false,
                                false,
                                new TreeMap<>(),
                                Optional.empty(),
                                false,
                                guard,
                                revision));
    }

    public static Member withoutGuardKey(Member member) {
        return withGuard(member, new GuardStatus(Optional.empty(), List.of(), Optional.empty()));
    }

    public static String guardKey(String name) {
        return "%032x".formatted(name.hashCode());
    }

    /** Changes the report of this member's lease guard. */
    public Situations guard(UnaryOperator<ShortLease> change) {
        machines = new Machines(machines.silent(), change.apply(machines.shortLease()));
        return this;
    }

    public Situations paused() {
        return set("pause", true);
    }

    public Situations set(String key, Object value) {
        settings.put(key, value);
        return this;
    }

    public Situations stored(DynamicConfig other) {
        config = Optional.of(other);
        return this;
    }

    public Situations initialize(String text) {
        initialize = Optional.of(text);
        return this;
    }

    public Situations noCluster() {
        initialize = Optional.empty();
        return this;
    }

    /** etcd has no key that a leader wrote. */
    public Situations neverLed() {
        config = Optional.empty();
        history = TimelineHistory.UNKNOWN;
        return status(ClusterStatus.NONE);
    }

    /** Its data had never belonged to a cluster when the agent started. */
    public Situations newcomer() {
        newcomer = true;
        return this;
    }

    /** An agent started this primary's data as a standby. */
    public Situations demoted() {
        data =
                new DataDirectory.Initialized(
                        ((DataDirectory.Initialized) data).control().asDemoted());
        return this;
    }

    public Situations history(TimelineHistory other) {
        history = other;
        return this;
    }

    public Situations status(ClusterStatus other) {
        status = other;
        return vacantSince(other.leaderLsn());
    }

    /** It has told the leader so long ago that it goes. */
    public Situations leavingFor(Duration time) {
        return memory(m ->
                m.inSync(it ->
                        it.withLeave(
                                Optional.of(
                                        new SyncLeave(
                                                NOW - time.toNanos(), OptionalLong.empty())))));
    }

    /** The key has let go of it so long ago. */
    public Situations freeFor(Duration time) {
        return memory(m ->
                m.inSync(it ->
                        it.withLeave(
                                Optional.of(
                                        new SyncLeave(
                                                NOW - Duration.ofSeconds(3).toNanos(),
                                                OptionalLong.of(NOW - time.toNanos()))))));
    }

    public Situations clientsHeldOff() {
        clientsHeldOff = true;
        return this;
    }

    public Situations sync(int syncQuorum, String leader, String... standbys) {
        List<MemberName> names = new ArrayList<>();
        for (String name : standbys) {
            names.add(new MemberName(name));
        }
        sync = new SyncState(Optional.of(new MemberName(leader)), syncQuorum, names, 3);
        return this;
    }

    public Situations sync(SyncState state) {
        sync = state;
        return this;
    }

    public Situations failsafe(String... names) {
        SortedMap<MemberName, String> map = new TreeMap<>();
        for (String name : names) {
            map.put(new MemberName(name), "http://" + name);
        }
        failsafe = Optional.of(map);
        return this;
    }

    /** {@code leader} and {@code candidate} may be empty, {@code at} too. */
    public Situations request(String leader, String candidate, String at) {
        failover =
                new FailoverRequest(
                        name(leader),
                        name(candidate),
                        at.isEmpty() ? Optional.empty() : Optional.of(at),
                        REQUEST_REVISION);
        return this;
    }

    /** The request as kumkictl writes it, which has been waiting for that time. */
    public Situations prepared(WaitLimit limit, Duration waited) {
        failover =
                new FailoverRequest(
                        failover.leader(),
                        failover.candidate(),
                        failover.scheduledAt(),
                        REQUEST_REVISION,
                        Optional.empty(),
                        limit,
                        true,
                        Optional.empty());
        return memory(m ->
                m.inLeader(it ->
                        it.withPreparation(
                                Optional.of(
                                        new LeaderMemory.Preparation(
                                                REQUEST_REVISION,
                                                NOW - waited.toNanos(),
                                                ((Answer.Primary) answer.orElseThrow())
                                                        .flushedLsn())))));
    }

    public Situations requestedBy(String who) {
        failover =
                new FailoverRequest(
                        failover.leader(),
                        failover.candidate(),
                        failover.scheduledAt(),
                        REQUEST_REVISION,
                        Optional.of(who),
                        WaitLimit.DEFAULT,
                        false,
                        Optional.empty());
        return this;
    }

    public Situations requestedAt(long revision) {
        failover =
                new FailoverRequest(
                        failover.leader(), failover.candidate(), failover.scheduledAt(), revision);
        return this;
    }

    /** A later revision was seen, and a later sync key. */
    public Situations setBack() {
        return setBack(new SyncState(Optional.of(new MemberName("n1")), 0, List.of(), 60));
    }

    /** A later revision was seen, and no sync key. */
    public Situations setBackAsynchronous() {
        return setBack(SyncState.NONE);
    }

    private Situations setBack(SyncState before) {
        return memory(m ->
                m.inHistory(it ->
                        it.withStoreTrust(
                                new StoreTrust(
                                        view(
                                                new Leadership.Held(new MemberName("n1"), 5, 6, 7),
                                                before,
                                                200),
                                        Duration.ofSeconds(30),
                                        Optional.empty()))));
    }

    /** All agents have known since so long that the store was set back. */
    public Situations setBackSince(Duration time, boolean commitsWaited) {
        return memory(m ->
                m.inHistory(it ->
                        it.withStoreTrust(
                                new StoreTrust(
                                        view(leadership, sync, 100),
                                        Duration.ofSeconds(30),
                                        Optional.of(
                                                new StoreTrust.Doubt(
                                                        98,
                                                        NOW - time.toNanos(),
                                                        Duration.ofSeconds(50),
                                                        members,
                                                        commitsWaited))))));
    }

    /** Somebody has noticed, and these were members. */
    public Situations marked(long revision, String... names) {
        SortedSet<MemberName> all = new TreeSet<>();
        for (String name : names) {
            all.add(new MemberName(name));
        }
        SyncState mark = RollbackMark.of(all);
        sync = new SyncState(mark.leader(), 0, List.of(), revision);
        return this;
    }

    /** Nothing is known of what was before. */
    public Situations newAgent() {
        return memory(m -> m.inLeader(it -> it.withLeadLapsed(true)));
    }

    private static Optional<MemberName> name(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(new MemberName(text));
    }

    public Situations tagged(Map<String, ?> values) {
        tags = Tags.of(values);
        return this;
    }

    /** A replica method needs no leader. */
    public Situations customBootstrap() {
        customBootstrap = true;
        return this;
    }

    public Situations clonesWithoutSource() {
        clonesWithoutSource = true;
        return this;
    }

    public Situations mayNotBootstrap() {
        mayBootstrap = false;
        return this;
    }

    public Situations rejoin(
            boolean canRewind, boolean cloneAfterRewind, boolean cloneWhenDiverged) {
        rejoin = new Self.RejoinPolicy(canRewind, cloneAfterRewind, cloneWhenDiverged);
        return this;
    }

    public Situations data(DataDirectory other) {
        data = other;
        return this;
    }

    public Situations stopped(ClusterState state, boolean standbySignal) {
        postmaster = Postmaster.STOPPED;
        answer = Optional.empty();
        data = new DataDirectory.Initialized(control(state, standbySignal));
        return this;
    }

    /** Its data are a backup that was restored by hand. */
    public Situations restored() {
        stopped(ClusterState.IN_PRODUCTION, true);
        data =
                new DataDirectory.Initialized(
                        control(ClusterState.IN_PRODUCTION, true).asRestored());
        return this;
    }

    /** What it replayed last, as the control file has it. */
    public Situations recoveredOn(int timeline) {
        ControlData known = ((DataDirectory.Initialized) data).control();
        return control(timeline, known.standbySignal(), known.alone(), known.backupLabel());
    }

    /** The data directory has the marker of an earlier copy. */
    public Situations markedAsCopy() {
        data =
                new DataDirectory.Initialized(
                        ((DataDirectory.Initialized) data).control().asEarlierCopy());
        return this;
    }

    public Situations backupLabel() {
        ControlData known = ((DataDirectory.Initialized) data).control();
        return control(known.minRecoveryEndTimeline(), known.standbySignal(), known.alone(), true);
    }

    private Situations control(
            int minRecoveryEndTimeline, boolean standbySignal, boolean alone, boolean backupLabel) {
        ControlData known = ((DataDirectory.Initialized) data).control();
        data =
                new DataDirectory.Initialized(
                        new ControlData(
                                known.systemIdentifier(),
                                known.state(),
                                known.timeline(),
                                known.checkpointLsn(),
                                known.minRecoveryEnd(),
                                minRecoveryEndTimeline,
                                standbySignal,
                                alone,
                                backupLabel,
                                known.canRewind(),
                                false,
                                false,
                                false));
        return this;
    }

    public Situations without(DataDirectory directory) {
        postmaster = Postmaster.STOPPED;
        answer = Optional.empty();
        data = directory;
        return this;
    }

    public Situations citus() {
        citus = true;
        return this;
    }

    /** A crash recovery would replay this much WAL. */
    public Situations redo(long bytes) {
        health = health.withRedoBytes(bytes);
        return this;
    }

    /** So much room on the WAL volume. */
    public Situations walRoom(long freeBytes) {
        health =
                new Health(
                        new Volumes(
                                Optional.of(new Volumes.Volume(1L << 40, 1L << 41)),
                                Optional.of(new Volumes.Volume(freeBytes, 1L << 41))),
                        health.ended());
        return this;
    }

    public Situations stalls(Stall.Cause cause, Duration age) {
        health = health.withStall(Optional.of(new Stall(cause, "of its machine", age)));
        return this;
    }

    /** Replay can't pass 900, and the standby had confirmed 1000. */
    public Situations damagedWal() {
        health =
                health.withDamagedWal(
                        Optional.of(new DamagedWal(2, new Lsn(900), POSITION, "a wrong checksum")));
        return this;
    }

    /** The archive shows that a survivor has begun this timeline. */
    public Situations survivor(int timeline) {
        health = health.withSurvivor(Optional.of(new LineRecord.Survivor("n9", timeline)));
        return this;
    }

    /** That member's key says that it isn't fit to lead. */
    public Situations unfitMember(String name) {
        change(name, member -> member.withUnfit(Optional.of(name + " can't open a database")));
        return this;
    }

    /** What the server died of. */
    public Situations diedOf(Health.Cause.Kind kind, String text) {
        health = new Health(health.volumes(), Optional.of(new Health.Cause(kind, text)));
        return this;
    }

    /** Crashes so long ago each. */
    public Situations crashes(int count, Duration ago) {
        return memory(m ->
                m.inLeader(it ->
                        it.withCrashes(
                                new Crashes(
                                        java.util.Collections.nCopies(count, NOW - ago.toNanos()),
                                        Optional.empty(),
                                        false))));
    }

    public Situations mute(Postmaster state) {
        postmaster = state;
        answer = Optional.empty();
        return this;
    }

    public Situations promotionAsked() {
        promotionAsked = true;
        return this;
    }

    /** It runs, and answers with an error of its own. */
    public Situations refuses() {
        refuses = true;
        return mute(Postmaster.RUNNING);
    }

    public Situations answers(Answer other) {
        answer = Optional.of(other);
        return this;
    }

    /** A standby that has stopped confirming commits. */
    public Situations voted() {
        return answers(
                new Answer.Standby(
                        INFO,
                        2,
                        POSITION,
                        POSITION,
                        Optional.empty(),
                        false,
                        Optional.empty(),
                        false,
                        false,
                        List.of(),
                        false));
    }

    public Situations followsAnother() {
        targetCheck = TargetCheck.DIFFERS;
        return this;
    }

    public Situations leaseLeft(Duration left) {
        lease =
                new Situation.Lease(
                        OptionalLong.of(7),
                        OptionalLong.of(NOW),
                        OptionalLong.of(NOW + left.toNanos()));
        return this;
    }

    public Situations noLease() {
        lease = Situation.Lease.NONE;
        return this;
    }

    public Situations doing(Operation operation) {
        return doing(operation, null);
    }

    public Situations doing(Operation operation, @org.jspecify.annotations.Nullable Lsn shutdown) {
        ongoing =
                Optional.of(
                        new Situation.Ongoing(
                                operation,
                                NOW - Duration.ofSeconds(2).toNanos(),
                                Optional.ofNullable(shutdown)
                                        .map(lsn -> new CleanShutdown(lsn, lsn))));
        return this;
    }

    public Situations doingFor(Duration time, Operation operation) {
        ongoing =
                Optional.of(
                        new Situation.Ongoing(operation, NOW - time.toNanos(), Optional.empty()));
        return this;
    }

    public Situations command(OperatorCommand other) {
        command = Optional.of(other);
        return this;
    }

    public Situations heard(String name, PeerAnswer said) {
        SortedMap<MemberName, PeerAnswer> all = new TreeMap<>(peers.orElse(new TreeMap<>()));
        all.put(new MemberName(name), said);
        peers = Optional.of(all);
        return this;
    }

    /** Everybody was asked, and nobody answered. */
    public Situations heardNobody() {
        peers = Optional.of(new TreeMap<>());
        return this;
    }

    public Situations memory(UnaryOperator<Memory> change) {
        memory = change.apply(memory);
        return this;
    }

    public Situations stage(LifecycleMemory.BootstrapStage stage) {
        return memory(m -> m.inLifecycle(it -> it.withBootstrap(stage)));
    }

    public Situations rejoining(UnaryOperator<Rejoin> change) {
        return memory(m -> m.withRejoin(change.apply(m.rejoin())));
    }

    public Situations yields(Duration left) {
        return memory(m ->
                m.inElection(it -> it.withYieldUntilNanos(OptionalLong.of(NOW + left.toNanos()))));
    }

    public Situations crashedFor(Duration time) {
        return memory(
                m -> m.inLeader(it -> it.withCrashedSince(OptionalLong.of(NOW - time.toNanos()))));
    }

    public Situations stalledFor(Duration time) {
        return rejoining(r ->
                r.withStalledSince(OptionalLong.of(NOW - time.toNanos()))
                        .withReplayedLast(POSITION));
    }

    /** Who wrote the log of a timeline, as far as it is remembered. */
    public Situations wrote(String member, int timeline) {
        return memory(m ->
                m.inHistory(it ->
                        it.withLineage(
                                Optional.of(new Lineage(new MemberName(member), timeline)))));
    }

    /** That member publishes which leader wrote its WAL. */
    public Situations walOf(String name, String writer, int timeline) {
        return change(
                name,
                member ->
                        member.withWalOrigin(
                                Optional.of(new Lineage(new MemberName(writer), timeline))));
    }

    public Situations replayedBy(String name, long position) {
        return change(
                name,
                member ->
                        member.withWal(
                                new Member.WalProgress(
                                        member.wal().location(),
                                        member.wal().location(),
                                        Optional.of(new Lsn(position)),
                                        member.wal().replicationState(),
                                        member.wal().timeline())));
    }

    public Situations detached() {
        return memory(m -> m.inStandby(it -> it.withDetached(true)));
    }

    public Situations promoted(Duration ago) {
        return memory(
                m -> m.inLeader(it -> it.withPromotedNanos(OptionalLong.of(NOW - ago.toNanos()))));
    }

    /** The last one 5 s ago. */
    public Situations promotionsFailed(int times) {
        return memory(m -> {
            PromotionTries tries = m.leader().promotions();
            for (int i = 0; i < times; i++) {
                tries =
                        tries.failedOnce(
                                "pre_promote failed", NOW - Duration.ofSeconds(5).toNanos());
            }
            return m.withLeader(m.leader().withPromotions(tries));
        });
    }

    /** It was elected by this key, and has replaced it since. */
    public Situations replaced(SyncState key) {
        return memory(m ->
                m.inLeader(it ->
                        it.withPromotions(
                                new PromotionTries(
                                        m.leader().promotions().failed(),
                                        m.leader().promotions().lastNanos(),
                                        m.leader().promotions().why(),
                                        Optional.of(key)))));
    }

    /** Nobody has led for so long. */
    Situations leaderlessFor(Duration time) {
        return memory(m ->
                m.inElection(
                        it -> it.withLeaderlessSinceNanos(OptionalLong.of(NOW - time.toNanos()))));
    }

    /** The recovery configuration names nobody to stream from. */
    public Situations alone() {
        ControlData known = ((DataDirectory.Initialized) data).control();
        return control(known.minRecoveryEndTimeline(), true, true, known.backupLabel());
    }

    public Situations vacantFor(Duration time) {
        return vacantFor(time, POSITION);
    }

    public Situations vacantFor(Duration time, Lsn receivedAtStart) {
        leadership = new Leadership.Vacant();
        ElectionMemory.Vacancy vacancy =
                new ElectionMemory.Vacancy(
                        NOW - time.toNanos(), receivedAtStart, status.leaderLsn());
        return memory(m -> m.inElection(it -> it.withVacancy(Optional.of(vacancy))));
    }

    /** The position that the key {@code status} had when the vacancy was first seen. */
    public Situations vacantSince(Optional<Lsn> leaderLsn) {
        return memory(m ->
                m.inElection(it ->
                        it.withVacancy(
                                m.election()
                                        .vacancy()
                                        .map(known ->
                                                new ElectionMemory.Vacancy(
                                                        known.sinceNanos(),
                                                        known.receivedAtStart(),
                                                        leaderLsn)))));
    }

    public Situations verdict(Divergence divergence) {
        return rejoining(r ->
                r.withVerdict(
                        divergence,
                        new Rejoin.VerdictLeader(Optional.of(new MemberName("n1")), 2)));
    }

    /** Who led when a leader was last seen; the members were those of now. */
    public Situations ledBy(String name) {
        return memory(m ->
                m.inElection(it ->
                        it.withLastLocked(
                                Optional.of(
                                        new ElectionMemory.LastLocked(
                                                new MemberName(name), members)))));
    }

    /** A planned hand-over began; the last record is known since {@code known}, if at all. */
    public Situations steppingDown(Optional<Duration> known, Optional<String> failure) {
        return steppingDown(POSITION, known, failure);
    }

    public Situations steppingDown(
            Lsn checkpoint, Optional<Duration> known, Optional<String> failure) {
        CleanShutdown end = new CleanShutdown(checkpoint, checkpoint);
        Optional<LeaderMemory.StepDown.Shutdown> shutdown =
                known.map(since -> new LeaderMemory.StepDown.Shutdown(end, NOW - since.toNanos()));
        return memory(m ->
                m.inLeader(it ->
                        it.withStepDown(
                                Optional.of(
                                        new LeaderMemory.StepDown(
                                                77, Optional.empty(), 0, shutdown, failure)))));
    }

    /** Why it must not be promoted. */
    public Situations unfit(String why) {
        unfit = Optional.of(why);
        return this;
    }

    /** The leader key has this member's name, and a lease that isn't of this machine. */
    public Situations namesakeLeads() {
        leadership = new Leadership.Namesake(70);
        return this;
    }

    /** There is another agent of this name. */
    public Situations namesake(String sign) {
        namesake = Optional.of(sign);
        return this;
    }

    /** Why its server must not go on as a primary, and so it must not be promoted. */
    public Situations unguarded(String why) {
        unguarded = Optional.of(why);
        return unfit(why);
    }

    /** The watchdog counted so long from the last renewal and has this left. */
    public Situations resetIn(Duration left, Duration counts) {
        lease =
                new Situation.Lease(
                                lease.leaseId(),
                                OptionalLong.of(NOW + left.minus(counts).toNanos()),
                                lease.leaderUntilNanos())
                        .withResetAt(OptionalLong.of(NOW + left.toNanos()));
        return this;
    }

    private ClusterView view(Leadership leads, SyncState voters, long revision) {
        return new ClusterView(
                initialize,
                leads,
                members,
                config,
                failover,
                voters,
                status,
                history,
                failsafe,
                RestoreState.NONE,
                ProcedureState.NONE,
                revision);
    }

    public Situation get() {
        ClusterView view = view(leadership, sync, 100);
        Member.Addresses addresses =
                Optional.ofNullable(members.get(me))
                        .map(Member::addresses)
                        .orElse(Member.Addresses.NONE);
        return new Situation(
                new Self(
                        me,
                        addresses,
                        tags,
                        mayBootstrap,
                        clonesWithoutSource,
                        rejoin,
                        slotPolicy,
                        unfit,
                        unguarded,
                        customBootstrap,
                        namesake,
                        "shop",
                        view.siteOf(me),
                        newcomer,
                        citus,
                        false),
                view,
                ClusterSettings.of(settings),
                new LocalServer(
                        data,
                        postmaster,
                        answer,
                        new TreeMap<>(),
                        slotsReady,
                        health,
                        clientsHeldOff,
                        refuses,
                        promotionAsked),
                targetCheck,
                lease,
                ongoing,
                command,
                List.of(),
                peers,
                memory,
                now,
                wall,
                machines);
    }

    /** A physical slot. */
    public static LocalServer.Slot physicalSlot(
            String name, boolean active, Lsn restartLsn, boolean xmin, String walStatus) {
        return new LocalServer.Slot(
                name,
                false,
                "",
                "",
                active,
                restartLsn,
                Lsn.ZERO,
                xmin,
                walStatus,
                LocalServer.Slot.Sync.NONE,
                LocalServer.Slot.Mark.NONE);
    }
}
