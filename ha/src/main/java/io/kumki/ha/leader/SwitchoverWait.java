package io.kumki.ha.leader;

import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.election.Candidates;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LeaderMemory.Preparation;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Moment;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.SyncChoice;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** What a switchover waits for while the primary still serves its clients. */
record SwitchoverWait(Situation s, FailoverRequest request) {

    /**
     * A candidate always gets this long to stream and to become synchronous. A WAL receiver tries
     * again after {@code wal_retrieve_retry_interval}, 5 s by default.
     */
    private static final Duration STREAM_BUDGET = Duration.ofSeconds(10);

    /** A standby replays one segment in a fraction of a second. */
    private static final long REPLAY_BYTES = 16L << 20;

    private static final int WAL_PAGE_BYTES = 8192;

    /** How long the request may wait in all; zero if it hasn't begun to wait. */
    Duration granted() {
        return begun().isPresent() ? budget() : Duration.ZERO;
    }

    Decision forStream(String why) {
        return waited().compareTo(STREAM_BUDGET) > 0
                ? drops("switchover.refused", why + " for " + waited().toSeconds() + " s")
                : waits("switchover.waits-for-stream", why + " yet");
    }

    /** No member can take over now. The request waits if time may change that. */
    Decision forCandidate(List<Member> asked, String why) {
        // a request that waits is checked many times, and one burst of writes must not end it
        boolean patient =
                SyncChoice.preparesCandidate(s, request)
                        || request.leader().isPresent() && begun().isPresent();
        boolean mayBecomeReady = patient && asked.stream().anyMatch(this::onlyNeedsTime);
        return mayBecomeReady && waited().compareTo(budget()) < 0
                ? waits("switchover.prepares-candidate", why)
                : drops("switchover.refused", why);
    }

    private boolean onlyNeedsTime(Member member) {
        PeerAnswer answer = OtherMembers.answers(s).get(member.name());
        return answer != null
                && Candidates.refusal(answer, Optional.empty(), s.cluster(), s.settings()).isEmpty()
                && !(SyncKey.syncActive(s) && member.tags().nosync());
    }

    /** Empty if the primary should stop now. A failover by hand never waits. */
    Optional<Decision> forMoment(List<Member> candidates) {
        if (request.leader().isEmpty()) {
            return Optional.empty();
        }
        if (begun().isPresent()
                && request.requestedBy().equals(Optional.of(FailoverRequest.BY_ROLLING_RESTART))
                && s.cluster().procedures().active().isEmpty()) {
            return Optional.of(
                    drops(
                            "switchover.gives-up",
                            "the rolling restart that requested it has ended"));
        }
        Optional<String> obstacle =
                Moment.longTransaction(
                                s,
                                request.waitLimit(),
                                begun().isPresent() ? waited() : Duration.ZERO)
                        .or(() -> replayLags(candidates));
        return switch (Moment.of(obstacle, request.waitLimit(), waited())) {
            case Moment.Now() -> Optional.empty();
            case Moment.Later(String why) -> Optional.of(waits("switchover.waits-for-moment", why));
            case Moment.Never(String why) ->
                    Optional.of(drops("switchover.gives-up", why).asWarning());
        };
    }

    private Optional<String> replayLags(List<Member> candidates) {
        return candidates.stream().allMatch(this::replayLags)
                ? Optional.of(candidates.getFirst().name() + " hasn't replayed the latest WAL")
                : Optional.empty();
    }

    /** A reader can block replay with only a few bytes left, so the lag alone doesn't show it. */
    private boolean replayLags(Member member) {
        Lsn mark = preparation().flushedLsn();
        // at the end of a page, the last record may be incomplete, so no standby can replay it
        boolean markCounts =
                request.waitLimit().time().isPositive()
                        && mark.bytesBeyond(Lsn.ZERO) % WAL_PAGE_BYTES != 0;
        return s.server().answer().stream()
                .flatMap(answer -> answer.info().senders().stream())
                .filter(sender -> ApplicationNames.same(member.name(), sender.applicationName()))
                .map(LocalServer.Sender::replayedLsn)
                .anyMatch(replayed ->
                        s.position().bytesBeyond(replayed) > REPLAY_BYTES
                                || markCounts && replayed.compareTo(mark) < 0);
    }

    private Decision waits(String rule, String why) {
        return Decision.of(
                        rule,
                        why,
                        s.memory().inLeader(it -> it.withPreparation(Optional.of(preparation()))))
                .after(Moment.LOOK_AGAIN);
    }

    private Decision drops(String rule, String why) {
        return Decision.of(
                rule,
                why,
                s.memory(),
                new Action.ClearRequest(OptionalLong.of(request.modRevision())));
    }

    private Duration budget() {
        return Durations.longer(request.waitLimit().time(), STREAM_BUDGET);
    }

    private Duration waited() {
        return s.since(preparation().sinceNanos());
    }

    private Preparation preparation() {
        long since =
                request.scheduledAt().isPresent()
                        ? s.nowNanos()
                        : s.memory().election().request().orElseThrow().sinceNanos();
        return begun().orElse(new Preparation(request.modRevision(), since, s.position()));
    }

    private Optional<Preparation> begun() {
        return s.memory()
                .leader()
                .preparation()
                .filter(last -> last.requestRevision() == request.modRevision());
    }
}
