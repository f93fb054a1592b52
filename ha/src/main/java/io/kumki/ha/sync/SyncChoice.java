package io.kumki.ha.sync;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.CrossSite;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SyncSilence;
import io.kumki.ha.sync.SyncStandbys.Candidate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Whose confirmation commits should wait for, among the {@link SyncStandbys} that are connected.
 */
public final class SyncChoice {

    private SyncChoice() {}

    /** What the server should demand. */
    static SyncDemand wanted(Situation s, Answer.Primary primary) {
        SyncDemand.Kind kind =
                s.synchronousMode() == SynchronousMode.QUORUM
                        ? SyncDemand.Kind.ANY
                        : SyncDemand.Kind.FIRST;
        List<Candidate> eligible =
                s.settings().synchronousNodeCount() > 0
                        ? withoutLateNewcomers(s, primary, SyncStandbys.eligible(s, primary))
                        : List.of();
        SyncDemand demand =
                SiteChoice.of(s)
                        .map(sites -> bySite(s, primary, eligible, sites, kind))
                        .orElseGet(() -> anywhere(s, primary, eligible, kind));
        if (demand.active()) {
            return demand;
        }
        return s.settings().synchronousModeStrict()
                ? SyncDemand.anyStandby(kind)
                : SyncDemand.NOBODY;
    }

    /**
     * Whether the leader makes a request's candidate synchronous first. Clients don't ask for that
     * in quorum mode, where only the sites can keep a standby out of the sync key.
     */
    public static boolean preparesCandidate(Situation s, FailoverRequest request) {
        return request.preparesCandidate()
                || request.leader().isPresent()
                        && s.synchronousMode() == SynchronousMode.QUORUM
                        && SiteChoice.of(s).isPresent();
    }

    /**
     * While commits flow, a standby whose stream has stood still joins only once it has caught up.
     * An open port proves nothing, because an old connection can sleep in TCP's back-off long after
     * a link has returned. Any standby may replace a lost one, so that the primary doesn't commit
     * alone.
     */
    private static List<Candidate> withoutLateNewcomers(
            Situation s, Answer.Primary primary, List<Candidate> eligible) {
        SyncDemand demand = SyncStandbys.inForce(s, primary);
        SyncSilence silence = s.memory().sync().progress().silence();
        long confirming =
                answering(s, eligible).stream()
                        .filter(one -> demand.names(one.member().name()))
                        .filter(one -> !silence.silent(one.sender(), s.nowNanos()))
                        .count();
        if (demand.wildcard() || confirming < demand.count()) {
            return eligible;
        }
        return eligible.stream()
                .filter(one ->
                        demand.names(one.member().name()) || !silence.hasBacklog(one.sender()))
                .toList();
    }

    private static SyncDemand anywhere(
            Situation s, Answer.Primary primary, List<Candidate> connected, SyncDemand.Kind kind) {
        boolean votes = kind == SyncDemand.Kind.ANY;
        int count = s.settings().synchronousNodeCount();
        List<Candidate> alive = withoutLostMachines(s, primary, connected);
        List<Candidate> eligible =
                bestFirst(s, ReplayChoice.withoutSlow(s, primary, alive), connected);
        List<String> names = new ArrayList<>();
        Optional<Candidate> successor = votes ? Optional.empty() : successor(s, primary, alive);
        if (successor.isPresent()) {
            // It joins the others, because an exchange would leave no standby to fail over to
            // meanwhile.
            String name = successor.get().member().name().value();
            long others =
                    SyncStandbys.inForce(s, primary).names().stream()
                            .filter(other -> !other.equalsIgnoreCase(name))
                            .count();
            count += others >= count ? 1 : 0;
            names.add(name);
            eligible = eligible.stream().filter(one -> !one.equals(successor.get())).toList();
        }
        for (Candidate candidate : eligible) {
            boolean enough = names.size() >= count;
            if (votes ? !enough || !candidate.member().tags().nofailover() : !enough) {
                names.add(candidate.member().name().value());
            }
        }
        List<String> outgoing = votes ? List.of() : slowUntilReplaced(s, alive, names);
        names.addAll(outgoing);
        return SyncDemand.of(kind, count + outgoing.size(), names);
    }

    /** A slow successor is better than none, so it stays until the sync key has the chosen ones. */
    private static List<String> slowUntilReplaced(
            Situation s, List<Candidate> alive, List<String> chosen) {
        SyncState key = s.cluster().sync();
        boolean replaced = chosen.stream().map(MemberName::new).allMatch(key::namesStandby);
        return answering(s, alive).stream()
                .filter(one -> !replaced && ReplayChoice.isSlow(s, one) && !isSilent(s, one, alive))
                .map(one -> one.member().name())
                .filter(name -> key.namesStandby(name) && !chosen.contains(name.value()))
                .map(MemberName::value)
                .toList();
    }

    /**
     * Two kinds of standbys join those that the sites ask for, and each raises the count. They are
     * a switchover's candidate, and those that must be able to take over until their replacements
     * are in the sync key.
     */
    private static SyncDemand bySite(
            Situation s,
            Answer.Primary primary,
            List<Candidate> eligible,
            SiteChoice sites,
            SyncDemand.Kind kind) {
        List<Candidate> allowed =
                eligible.stream().filter(one -> sites.allows(one.member().site())).toList();
        List<Candidate> ranked =
                bestFirst(
                        s,
                        ReplayChoice.withoutSlow(
                                s, primary, withoutLostMachines(s, primary, allowed)),
                        allowed);
        int count = s.settings().synchronousNodeCount();
        List<Member> chosen =
                sites.choose(
                        members(ranked.stream().filter(one -> !isSilent(s, one, allowed))),
                        members(ranked.stream().filter(one -> isSilent(s, one, allowed))),
                        count,
                        kind);
        if (chosen.isEmpty()
                && sites.value() == CrossSite.REMOTE_ONLY
                && s.settings().synchronousModeStrict()) {
            return SyncDemand.NOBODY;
        }
        SyncState key = s.cluster().sync();
        boolean replaced = chosen.stream().map(Member::name).allMatch(key::namesStandby);
        List<Candidate> answering = answering(s, eligible);
        Stream<Candidate> outgoing =
                answering.stream()
                        .filter(one -> !replaced && key.namesStandby(one.member().name()))
                        .filter(one -> !isSilent(s, one, eligible));
        List<MemberName> names =
                Stream.concat(
                                chosen.stream(),
                                Stream.concat(successor(s, primary, answering).stream(), outgoing)
                                        .map(Candidate::member))
                        .map(Member::name)
                        .distinct()
                        .toList();
        int joined = names.size() - chosen.size();
        return SyncDemand.of(
                kind, Math.min(count, chosen.size()) + joined, SyncDemand.texts(names));
    }

    private static List<Member> members(Stream<Candidate> candidates) {
        return candidates.map(Candidate::member).toList();
    }

    private static List<Candidate> answering(Situation s, List<Candidate> eligible) {
        Set<MemberName> silent = s.machines().silent();
        return eligible.stream().filter(one -> !silent.contains(one.member().name())).toList();
    }

    /**
     * A silent machine leaves if enough others remain. It also leaves without a replacement, unless
     * its stream works. In strict mode the last one stays, because commits would wait anyway, and
     * it may have to take over.
     */
    private static List<Candidate> withoutLostMachines(
            Situation s, Answer.Primary primary, List<Candidate> eligible) {
        if (s.machines().silent().isEmpty()) {
            return eligible;
        }
        List<Candidate> answering = answering(s, eligible);
        if (answering.size() >= s.settings().synchronousNodeCount()) {
            return answering;
        }
        if (answering.isEmpty() && s.settings().synchronousModeStrict()) {
            return eligible;
        }
        SyncDemand demand = SyncStandbys.inForce(s, primary);
        SyncSilence silence = s.memory().sync().progress().silence();
        return eligible.stream()
                .filter(one ->
                        answering.contains(one)
                                || demand.names(one.member().name())
                                        && !silence.behindFor(
                                                SyncSilence.STANDS, one.sender(), s.nowNanos()))
                .toList();
    }

    /** The candidate of a switchover, once it is so close that commits won't wait long for it. */
    private static Optional<Candidate> successor(
            Situation s, Answer.Primary primary, List<Candidate> eligible) {
        return Requests.dueRequest(s)
                .filter(request -> preparesCandidate(s, request))
                .flatMap(FailoverRequest::candidate)
                .flatMap(name ->
                        eligible.stream()
                                .filter(one -> one.member().name().equals(name))
                                .findFirst())
                .filter(one -> !isSilent(s, one, eligible))
                .filter(one ->
                        one.sender().syncPriority() > 0
                                || primary.flushedLsn().bytesBeyond(one.confirmed())
                                        <= s.settings().maximumLagOnFailover());
    }

    /**
     * A synchronous standby keeps its place, unless it has stopped confirming and another confirms.
     * The states sort in reverse alphabetical order: sync, quorum, potential, async. With sites,
     * more standbys can be synchronous than are needed, and the sync key keeps that choice steady.
     */
    private static List<Candidate> bestFirst(
            Situation s, List<Candidate> candidates, List<Candidate> alternatives) {
        boolean sites = SiteChoice.of(s).isPresent();
        return candidates.stream()
                .sorted(
                        Comparator.comparing((Candidate one) -> isSilent(s, one, alternatives))
                                .thenComparing(one -> one.member().tags().nofailover())
                                .thenComparing(one -> one.member().unfit().isPresent())
                                .thenComparing(
                                        one -> one.member().tags().syncPriority(),
                                        Comparator.reverseOrder())
                                .thenComparing(
                                        one -> one.sender().syncState(), Comparator.reverseOrder())
                                .thenComparing(one ->
                                        sites
                                                && !s.cluster()
                                                        .sync()
                                                        .namesStandby(one.member().name()))
                                .thenComparing(Candidate::confirmed, Comparator.reverseOrder())
                                .thenComparing(one -> one.member().name()))
                .toList();
    }

    /** Another one must have as much, or commits would wait for that one instead. */
    private static boolean isSilent(Situation s, Candidate one, List<Candidate> eligible) {
        SyncSilence silence = s.memory().sync().progress().silence();
        return silence.silent(one.sender(), s.nowNanos())
                && eligible.stream()
                        .filter(other -> !silence.silent(other.sender(), s.nowNanos()))
                        .anyMatch(other -> other.confirmed().compareTo(one.confirmed()) >= 0);
    }
}
