package io.kumki.ha.standby;

import static io.kumki.dcs.cluster.NoReaders.BEHIND;
import static io.kumki.dcs.cluster.NoReaders.DAMAGED;
import static io.kumki.dcs.cluster.NoReaders.DIVERGED;
import static io.kumki.dcs.cluster.NoReaders.UNCOMPARED;
import static io.kumki.ha.Situations.NOW;
import static io.kumki.ha.Situations.standby;
import static io.kumki.ha.Situations.standbyAnswer;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.NoReaders;
import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.RulesTest;
import io.kumki.ha.Situations;
import io.kumki.ha.lifecycle.Published;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.Health;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Situation;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which standbys get readers. */
class ReadersTest {

    private Memory memory = Memory.FRESH;

    @Test
    void anIdlePrimaryAgesNoStandby() {
        for (int second = 0; second < 600; second += 10) {
            assertThat(turn(second, following(1000, 1000))).isEmpty();
        }
        assertThat(turn(600, following(2000, 1000))).as("the first write").isEmpty();
    }

    @Test
    void theSizeOfABulkLoadDoesNotMatter() {
        long bytesPerSecond = 1L << 30;
        for (int second = 0; second < 600; second++) {
            long written = 1000 + second * bytesPerSecond;
            long replayed = 1000 + Math.max(0, second - 50) * bytesPerSecond;
            assertThat(turn(second, following(written, replayed))).isEmpty();
        }
        assertThat(memory.standby().readers().marks()).hasSizeLessThan(15);
    }

    @Test
    void blockedReplayLosesItsReadersAfterAMinuteUntilItIsWellBelowThat() {
        assertThat(turn(0, following(1000, 1000))).isEmpty();
        assertThat(turn(10, following(2000, 1000))).isEmpty();
        assertThat(turn(30, following(3000, 1000))).isEmpty();
        assertThat(turn(69, following(4000, 1000))).isEmpty();
        assertThat(turn(70, following(4000, 1000))).hasValue(BEHIND);
        assertThat(turn(71, following(4000, 2000))).as("41 s behind").hasValue(BEHIND);
        assertThat(turn(72, following(4000, 3000))).isEmpty();
    }

    @Test
    void aNewAgentsStandbyMustFirstReachTheLeadersPosition() {
        assertThat(turn(0, following(2000, 1000))).hasValue(BEHIND);
        assertThat(turn(1, following(3000, 2000))).isEmpty();
    }

    @Test
    void oldDataIsServedWithoutALeaderAndWhereASettingAsksForIt() {
        assertThat(turn(0, following(2000, 1000))).hasValue(BEHIND);
        assertThat(turn(1, following(2000, 1000).silent())).hasValue(BEHIND);
        assertThat(turn(2, following(2000, 1000).vacant())).isEmpty();
        assertThat(turn(3, following(2000, 1000).answers(Situations.delayedAnswer()))).isEmpty();
        assertThat(turn(4, following(2000, 1000).tagged(Map.of("nostream", true)))).isEmpty();
        assertThat(turn(5, following(2000, 1000).tagged(Map.of("noloadbalance", true)))).isEmpty();
        assertThat(turn(6, following(2000, 1000))).hasValue(BEHIND);
    }

    @Test
    void positionsThatAFailoverTookBackDoNotCount() {
        assertThat(turn(0, following(2000, 1000))).hasValue(BEHIND);
        assertThat(turn(10, following(1000, 1000))).isEmpty();
    }

    @Test
    void withoutEtcdTheStreamShowsTheLeadersPosition() {
        var receiver = new LocalServer.Receiver("streaming", "h", 5432, "", new Lsn(2000));
        Situations blocked =
                standby()
                        .silent()
                        .answers(standbyAnswer(1000, true).withReceiver(Optional.of(receiver)));

        assertThat(turn(0, following(1000, 1000))).isEmpty();
        assertThat(turn(10, blocked)).isEmpty();
        assertThat(turn(40, blocked)).isEmpty();
        assertThat(turn(70, blocked)).hasValue(BEHIND);
    }

    @Test
    void aDivergedStandbyGetsNoReadersWhateverHappensToTheLeader() {
        Situations diverged = withoutStream().verdict(new Divergence.Diverged(""));

        assertThat(Published.member(diverged.get(), Optional.empty()).noReaders())
                .hasValue(DIVERGED);
        assertThat(Readers.refusal(diverged.vacant().get())).hasValue(DIVERGED);
        assertThat(Readers.refusal(diverged.silent().get())).hasValue(DIVERGED);
    }

    @Test
    void theHistoryShowsADivergenceBeforeAnyComparison() {
        Situations left = standby().vacant().history(RulesTest.clusterOnTimeline(3));

        assertThat(turn(0, left.answers(standbyAnswer(900, false)))).isEmpty();
        assertThat(turn(1, left.answers(standbyAnswer(901, false)))).hasValue(DIVERGED);
        assertThat(turn(2, left.mute(LocalServer.Postmaster.STARTING))).hasValue(DIVERGED);
    }

    @Test
    void aFormerPrimaryThatMayHaveASuccessorWaitsForTheComparison() {
        assertThat(Readers.refusal(formerPrimary().get())).hasValue(UNCOMPARED);
        assertThat(Readers.refusal(formerPrimary().silent().get())).hasValue(UNCOMPARED);

        assertThat(Readers.refusal(formerPrimary().vacant().get())).isEmpty();
        assertThat(Readers.refusal(formerPrimary().silent().without("n1").without("n3").get()))
                .isEmpty();
        assertThat(Readers.refusal(formerPrimary().verdict(new Divergence.None("")).get()))
                .isEmpty();
        assertThat(Readers.refusal(withoutStream().wrote("n3", 2).get()))
                .as("any other standby serves during a failover")
                .isEmpty();
    }

    @Test
    void aDamagedStandbyLosesItsReadersOnlyToAnUndamagedLeader() {
        assertThat(Readers.refusal(damaged(standby()))).hasValue(DAMAGED);

        assertThat(Readers.refusal(damaged(standby().vacant()))).isEmpty();
        assertThat(Readers.refusal(damaged(standby().unfitMember("n1")))).isEmpty();
        assertThat(Readers.refusal(damaged(standby().tagged(Map.of("noloadbalance", true)))))
                .isEmpty();
    }

    @Test
    void aLeadersKeyShowsOnlyDamagedPages() {
        Situation damaged = damaged(Situations.leader());
        Situation unfit =
                damaged.withServer(
                        damaged.server().withHealth(damaged.server().health().withDamaged(false)));

        assertThat(Published.member(damaged, Optional.empty()).unfit()).isPresent();
        assertThat(Published.member(unfit, Optional.empty()).unfit()).isEmpty();
    }

    private static Situation damaged(Situations given) {
        Situation s = given.get();
        Health health = s.server().health().withDamaged(true).withUnfit(Optional.of("damaged"));
        return s.withServer(s.server().withHealth(health));
    }

    private static Situations withoutStream() {
        return standby().answers(standbyAnswer(1000, false));
    }

    private static Situations formerPrimary() {
        return withoutStream().wrote("n2", 2);
    }

    /** A standby that has received everything. */
    private static Situations following(long leader, long replayed) {
        return standby()
                .status(ClusterStatus.NONE.withLeaderLsn(Optional.of(new Lsn(leader))))
                .answers(standbyAnswer(replayed, true).withReceivedLsn(new Lsn(leader)));
    }

    private Optional<NoReaders> turn(int second, Situations situation) {
        Situation s = situation.at(NOW + ofSeconds(second).toNanos()).get().withMemory(memory);
        memory = MemoryUpdate.refresh(s);
        return Readers.refusal(s.withMemory(memory));
    }
}
