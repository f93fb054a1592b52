package io.kumki.ha.history;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static io.kumki.ha.history.TimelineRows.replayed;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.Rules;
import io.kumki.ha.RulesTest;
import io.kumki.ha.Situations;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Timelines;
import io.kumki.ha.standby.FollowerRows;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(10)
class TimelinesTest {

    private static Situation after(Situations situation) {
        Situation s = situation.get();
        return s.withMemory(MemoryUpdate.refresh(s));
    }

    /** The leader n1 is on timeline 3 by its member key, while the key history says 2. */
    private static Situations leaderOnNext(String role) {
        return standby().member("n1", role, Tags.NONE).change("n1", FollowerRows::onNext);
    }

    @Test
    void a_leader_that_is_a_primary_tells_before_the_history_does() {
        assertThat(after(leaderOnNext("primary")).memory().history().timelines())
                .isEqualTo(new Timelines(3, true, 5, true, 0, false));
    }

    @Test
    void a_leader_that_is_not_promoted_yet_tells_nothing() {
        Situations replaced =
                leaderOnNext("replica")
                        .memory(m ->
                                m.inHistory(it ->
                                        it.withTimelines(
                                                new Timelines(2, true, 4, true, 0, false))));
        assertThat(after(replaced).memory().history().timelines())
                .isEqualTo(new Timelines(2, true, 5, false, 0, false));
        assertThat(after(leaderOnNext("replica")).memory().history().timelines())
                .as("a new agent")
                .isEqualTo(new Timelines(2, true, 5, true, 0, false));
    }

    @Test
    void every_timeline_of_the_remote_belongs() {
        Situations follows =
                standby().answers(replayed(7)).set("standby_cluster", Map.of("host", "remote"));
        assertThat(after(follows).memory().history().timelines().newest()).isEqualTo(7);
    }

    @Test
    void a_promotion_that_nobody_heard_of_is_seen_in_the_own_data_directory() {
        Situations lost = leader().vacant().noLease().stopped(ClusterState.IN_PRODUCTION, false);
        assertThat(after(lost.recoveredOn(3)).memory().history().timelines().newest()).isEqualTo(3);
        assertThat(after(lost.held("n3")).memory().history().timelines().newest()).isEqualTo(2);
    }

    @Test
    void only_an_agent_that_saw_the_server_on_a_timeline_of_the_cluster_is_sure() {
        Situations polluted = standby().vacant().answers(replayed(3));
        assertThat(TimelineCheck.foreign(after(polluted))).isPresent();
        assertThat(TimelineCheck.surelyForeign(after(polluted))).isEmpty();
        polluted.memory(m ->
                m.inHistory(it -> it.withTimelines(new Timelines(2, true, 5, true, 0, false))));
        assertThat(TimelineCheck.surelyForeign(after(polluted))).isPresent();
    }

    @Test
    void a_stopped_server_on_the_newest_timeline_does_not_look_for_another() {
        assertThat(lastTimeline(stopped(2))).hasValue(2);
        assertThat(lastTimeline(stopped(2).held("n1").wrote("n1", 2))).hasValue(2);
        assertThat(lastTimeline(stopped(2).silent())).hasValue(2);
        assertThat(lastTimeline(stopped(2).rejoining(r -> r.withStart(1, OptionalLong.empty()))))
                .hasValue(2);
    }

    @Test
    void it_looks_for_a_newer_one_that_it_may_need() {
        assertThat(lastTimeline(stopped(1))).isEmpty();
        assertThat(lastTimeline(stopped(2).tagged(Map.of("nostream", true)))).isEmpty();
        assertThat(lastTimeline(stopped(2).set("standby_cluster", Map.of("host", "remote"))))
                .isEmpty();
        assertThat(
                        lastTimeline(
                                stopped(2)
                                        .memory(m ->
                                                m.inHistory(it ->
                                                        it.withTimelines(LEADER_LOST_EARLY)))))
                .isEmpty();
    }

    @Test
    void aFormerPrimaryKeepsItsTimelineAfterALeaderThatPublishedNone() {
        Situations former =
                stopped(2).memory(m -> m.inHistory(it -> it.withTimelines(LEADER_LOST_EARLY)));
        assertThat(lastTimeline(former.stopped(ClusterState.IN_PRODUCTION, false).recoveredOn(2)))
                .hasValue(2);
        assertThat(lastTimeline(former.stopped(ClusterState.SHUT_DOWN, true).recoveredOn(2)))
                .hasValue(2);
    }

    @Test
    void anUnpublishedTimelineLeavesTheSyncKeyValid() {
        Situations streamed = TimelineRows.synchronousOnNext(true);
        assertThat(EtcdRollback.commitsInDoubt(after(streamed))).isFalse();
        assertThat(EtcdRollback.commitsInDoubt(after(streamed.paused()))).isFalse();
    }

    @Test
    void aCascadeRemembersThatNoLeaderBeganTheTimelineThatItStreams() {
        Situations streaming =
                standby().answers(Situations.standbyAnswer(1000, true).withTimeline(3));
        assertThat(after(streaming).memory().history().timelines().stray()).isZero();

        streaming.tagged(Map.of("replicatefrom", "n3"));
        assertThat(after(streaming).memory().history().timelines().stray()).isEqualTo(3);
    }

    @Test
    void aCascadeLeavesAMemberThatIsOnALaterTimelineThanTheLeader() {
        Situations cascade = standby().tagged(Map.of("replicatefrom", "n3"));
        assertThat(Following.cascade(cascade.get())).isPresent();

        cascade.streams("n3", Optional.empty(), 3);
        assertThat(Following.cascade(cascade.get())).isEmpty();

        cascade.member("n1", "replica", Tags.NONE);
        assertThat(Following.cascade(cascade.get())).as("during a promotion").isPresent();
    }

    private static final Timelines LEADER_LOST_EARLY = new Timelines(2, true, 5, false, 0, false);

    private static Situations stopped(int timeline) {
        return standby()
                .vacant()
                .memory(m ->
                        m.inHistory(
                                it -> it.withTimelines(new Timelines(2, true, 5, true, 0, false))))
                .stopped(ClusterState.SHUT_DOWN_IN_RECOVERY, true)
                .recoveredOn(timeline);
    }

    private static OptionalInt lastTimeline(Situations given) {
        return Rules.decide(given.get()).actions().stream()
                .map(action -> (Operation.StartStandby) ((Action.Start) action).operation())
                .findFirst()
                .orElseThrow()
                .lastTimeline();
    }

    @Test
    void aPromotionWarnsIfItMayReuseATimelineNumber() {
        Decision behind =
                Rules.decide(standby().held("n2").history(RulesTest.clusterOnTimeline(3)).get());
        assertThat(behind.severity()).isEqualTo(Decision.Severity.WARNING);
        assertThat(behind.reason()).contains("may reuse timeline 3");
        assertThat(Rules.decide(standby().held("n2").get()).severity())
                .isEqualTo(Decision.Severity.ROUTINE);
    }
}
