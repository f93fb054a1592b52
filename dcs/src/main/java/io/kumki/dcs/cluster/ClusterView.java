package io.kumki.dcs.cluster;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * All of a cluster's keys at one moment.
 *
 * @param initialize empty: no cluster yet; empty text: a member is bootstrapping; else the system
 *     identifier
 * @param leadership {@link Leadership.Unknown} if this is an old view because etcd doesn't answer
 * @param members by name; only those whose key exists
 * @param config empty if the key is missing or holds no (valid, non-empty) JSON object
 * @param failover {@link FailoverRequest#NONE} without a request (its revision is then still the
 *     key's, if there is one)
 * @param failsafe member name to REST address, last written by a leader in failsafe mode; empty if
 *     there is no such key
 * @param revision etcd's revision of the read; a watch that continues it starts at the next one
 */
@RecordBuilder
public record ClusterView(
        Optional<String> initialize,
        Leadership leadership,
        SortedMap<MemberName, Member> members,
        Optional<DynamicConfig> config,
        FailoverRequest failover,
        SyncState sync,
        ClusterStatus status,
        TimelineHistory history,
        Optional<SortedMap<MemberName, String>> failsafe,
        RestoreState restore,
        ProcedureState procedures,
        long revision)
        implements ClusterViewBuilder.With {

    private static final int IDENTIFIER_DIGITS = 10;

    public ClusterView {
        members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
        failsafe = failsafe.map(map -> Collections.unmodifiableSortedMap(new TreeMap<>(map)));
    }

    /** A store in which this cluster has no key. */
    public static final ClusterView EMPTY =
            new ClusterView(
                    Optional.empty(),
                    new Leadership.Vacant(),
                    new TreeMap<>(),
                    Optional.empty(),
                    FailoverRequest.NONE,
                    SyncState.NONE,
                    ClusterStatus.NONE,
                    TimelineHistory.UNKNOWN,
                    Optional.empty(),
                    RestoreState.NONE,
                    ProcedureState.NONE,
                    0);

    /**
     * Returns a copy in which the leader is unknown because leadership itself is in doubt.
     *
     * @param why see {@link Leadership.Unknown}
     */
    public ClusterView unreachable(String why) {
        return withLeadership(new Leadership.Unknown(why, false));
    }

    /** Returns a copy in which the leader is unknown because etcd doesn't answer. */
    public ClusterView silent() {
        return withLeadership(new Leadership.Unknown("etcd silent", true));
    }

    /** The defaults if there is no dynamic configuration. */
    public ClusterSettings settings() {
        return config.map(ClusterSettings::of).orElse(ClusterSettings.DEFAULT);
    }

    /** The holder of the leader key, if it is known that there is one. */
    public Optional<MemberName> leader() {
        return leadership instanceof Leadership.Held held
                ? Optional.of(held.holder())
                : Optional.empty();
    }

    /** The leader's member entry; one without addresses if it published none. */
    public Optional<Member> leaderMember() {
        return leader().map(name -> member(name).orElseGet(() -> Member.nameOnly(name)));
    }

    public Optional<Member> member(MemberName name) {
        return Optional.ofNullable(members.get(name));
    }

    /** Empty if the member has no site, or no key. */
    public Optional<Site> siteOf(MemberName name) {
        return member(name).flatMap(Member::site);
    }

    /** Whether {@code synchronous_cross_site} lets this standby confirm the leader's commits. */
    public boolean siteMayConfirm(Member standby) {
        return settings()
                .synchronousCrossSite()
                .allows(leader().flatMap(this::siteOf), standby.site());
    }

    /**
     * The cluster's system identifier, if {@link #initialize} holds a valid one: at least 10
     * characters, all digits.
     */
    public Optional<String> systemIdentifier() {
        return initialize.filter(ClusterView::isIdentifier);
    }

    private static boolean isIdentifier(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < '0' || text.charAt(i) > '9') {
                return false;
            }
        }
        return text.length() >= IDENTIFIER_DIGITS;
    }

    /** Whether the leader's member key shows a running primary. */
    public boolean hasRunningPrimary() {
        return leaderMember()
                .map(Member::status)
                .filter(status -> status.primary() && status.running())
                .isPresent();
    }

    /** The cluster-wide operation that the agents are working on, of any kind. */
    public Optional<ProcedureStatus> procedure() {
        return procedures
                .active()
                .map(run ->
                        new ProcedureStatus(
                                run.kind().title(),
                                run.detail(),
                                run.phase() == ProcedureRun.Phase.RUNNING))
                .or(() -> new RestoreProgress(this).status());
    }

    /** The last major upgrade, unless it belongs to an earlier cluster of the same name. */
    public Optional<MajorUpgrade> upgrade() {
        return procedures
                .upgrade()
                .filter(last -> initialize.equals(Optional.of(last.currentIdentifier())));
    }

    /** The standby that stays stopped until the last major upgrade is confirmed. */
    public Optional<MemberName> reserve() {
        return upgrade().flatMap(MajorUpgrade::waitingReserve);
    }

    /** Whether data with that system identifier was the cluster's before an upgrade or its undo. */
    public boolean hasReplaced(String identifier) {
        return upgrade().filter(last -> last.replacedIdentifier().equals(identifier)).isPresent();
    }

    /** One line for the operator about a procedure that runs, or waits for a decision. */
    public Optional<String> procedureNotice() {
        return procedure()
                .map(now -> "The " + now.kind() + " is in progress: " + now.activity())
                .or(() -> upgrade().filter(MajorUpgrade::unconfirmed).map(MajorUpgrade::reminder));
    }
}
