package io.kumki.ha.leader;

import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.election.Candidates;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LeaderMemory.StepDown;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * The first half of a planned hand-over. The leader checks that a member can take over, and stops
 * its server cleanly. {@link HandOverRules} continue from there.
 */
final class StepDownRules {

    private StepDownRules() {}

    /** A running leader handles the request. */
    static Optional<Decision> answersRequest(Situation s) {
        FailoverRequest request = s.cluster().failover();
        if (!request.present()) {
            return Optional.empty();
        }
        if (EtcdRollback.isOld(s, request)) {
            return clear(
                    s,
                    "switchover.older-than-set-back",
                    "etcd was rolled back: the request is old");
        }
        Optional<Decision> schedule = schedule(s, request);
        if (schedule.isPresent() || Requests.waitsForItsTime(s, request)) {
            return schedule;
        }
        if (request.leader().filter(leader -> !leader.equals(s.me())).isPresent()) {
            return clear(
                    s,
                    "switchover.names-another-leader",
                    request.leader().get() + " isn't the leader");
        }
        if (request.candidate().filter(s.me()::equals).isPresent()) {
            return clear(s, "switchover.names-the-leader", s.me() + " already leads");
        }
        if (s.paused() && request.candidate().isEmpty()) {
            return clear(
                    s,
                    "switchover.needs-candidate-in-pause",
                    "maintenance mode requires a named candidate");
        }
        List<Member> asked = SiteRequest.toAsk(s, request);
        if (asked.isEmpty()) {
            return clear(
                    s,
                    "switchover.nobody-to-ask",
                    "no suitable member"
                            + request.site().map(site -> " in the site " + site).orElse("")
                            + " has a REST address");
        }
        if (s.peers().isEmpty()) {
            return Optional.of(
                    Decision.of(
                            "switchover.asks",
                            "a " + request.actionName() + " is requested",
                            s.memory(),
                            new Action.AskMembers(asked)));
        }
        return SiteRequest.chooses(s, request, asked)
                .or(() -> Optional.of(withAnswers(s, request, asked)));
    }

    private static Decision withAnswers(Situation s, FailoverRequest request, List<Member> asked) {
        SwitchoverWait wait = new SwitchoverWait(s, request);
        SortedMap<MemberName, String> refusals =
                HandOverRules.refusals(
                        s,
                        asked,
                        request.candidate(),
                        Optional.empty(),
                        request.leader().isPresent());
        // while the primary stops it waits until the candidate has received everything
        for (Member member : asked) {
            PeerAnswer answer = OtherMembers.answers(s).get(member.name());
            if (answer != null) {
                Candidates.lagsTooMuch(answer, s.cluster(), s.settings())
                        .ifPresent(why -> refusals.putIfAbsent(member.name(), why));
            }
        }
        if (refusals.size() == asked.size()) {
            return wait.forCandidate(asked, OtherMembers.describe(refusals));
        }
        if (s.server().standby()) {
            return standbyHandsOver(s, request, asked);
        }
        List<Member> ready =
                asked.stream()
                        .filter(member -> !refusals.containsKey(member.name()))
                        .filter(member -> streamsFromHere(s, member))
                        .toList();
        return ready.isEmpty()
                ? wait.forStream("no member that could take over streams from this server")
                : wait.forMoment(ready).orElseGet(() -> stopsPrimary(s, request));
    }

    private static Decision stopsPrimary(Situation s, FailoverRequest request) {
        StepDown stepDown =
                new StepDown(
                        request.modRevision(),
                        request.candidate(),
                        s.nowNanos(),
                        Optional.empty(),
                        Optional.empty());
        Optional<String> unfit =
                request.candidate().flatMap(s.cluster()::member).flatMap(Member::unfit);
        Decision stops =
                Decision.of(
                        "switchover.stops-primary",
                        "a "
                                + request.actionName()
                                + request.candidate().map(name -> " to " + name).orElse("")
                                + " is requested and possible"
                                + unfit.map(why -> ", although " + why).orElse(""),
                        s.memory().inLeader(it -> it.withStepDown(Optional.of(stepDown))),
                        new Action.Start(new Operation.StepDown(s.stopLimit())));
        return unfit.isPresent() ? stops.asWarning() : stops;
    }

    /**
     * The leader of a standby cluster writes nothing, so it needn't stop. The remote may be lost,
     * so the successor must have all WAL of this server.
     */
    private static Decision standbyHandsOver(
            Situation s, FailoverRequest request, List<Member> asked) {
        SortedMap<MemberName, String> lacking =
                Candidates.refusals(s, asked, Optional.of(s.position()), true);
        return lacking.size() == asked.size()
                ? new SwitchoverWait(s, request).forStream(OtherMembers.describe(lacking))
                : StandbyLeaderRules.handsOver(
                        s, "a " + request.actionName() + " is requested and possible");
    }

    /**
     * A clean stop waits only for standbys that are connected: one that isn't would lack the last
     * records, and the stop would have been for nothing.
     */
    static boolean streamsFromHere(Situation s, Member member) {
        boolean cascades =
                member.tags().replicatefrom().filter(from -> !from.equals(s.me())).isPresent();
        return cascades
                || s.server().answer().stream()
                        .flatMap(answer -> answer.info().senders().stream())
                        .filter(sender ->
                                ApplicationNames.same(member.name(), sender.applicationName()))
                        .anyMatch(LocalServer.Sender::streams);
    }

    /** A request whose time passed unnoticed, or isn't readable, is removed. */
    private static Optional<Decision> schedule(Situation s, FailoverRequest request) {
        if (request.scheduledAt().isEmpty()) {
            return Optional.empty();
        }
        Optional<OffsetDateTime> at = Requests.parse(request.scheduledAt().get());
        if (at.isEmpty()) {
            return clear(
                    s, "switchover.unreadable-time", "scheduled_at " + request.scheduledAt().get());
        }
        if (s.paused()) {
            return Optional.empty();
        }
        Duration late = Duration.between(at.get().toInstant(), s.wallClock());
        long tolerated =
                s.settings().timing().loopWait().toSeconds() * 3 / 2
                        + new SwitchoverWait(s, request).granted().toSeconds();
        return late.toSeconds() > tolerated
                ? clear(s, "switchover.stale-time", "it was due " + late.toSeconds() + " s ago")
                : Optional.empty();
    }

    private static Optional<Decision> clear(Situation s, String rule, String reason) {
        return Optional.of(
                Decision.of(
                        rule,
                        reason,
                        s.memory(),
                        new Action.ClearRequest(
                                OptionalLong.of(s.cluster().failover().modRevision()))));
    }
}
