package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.Situations;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The synchronous standby n2 reaches etcd, where n1 leads. */
class BrokenLinkTest {
    private final BrokenLink link = new BrokenLink();
    private final Situations s = Situations.standby().sync(0, "n1", "n2");

    @Test
    void aSilentLeaderLivesOnlyIfItOutlastsItsLease() {
        assertThat(foundAt(0, s.silentMachine("n1"))).isFalse();
        assertThat(foundAt(35, s)).isFalse();
        assertThat(foundAt(41, s)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"2, true", "4, false"})
    void aRemovalFromTheSyncKeyCountsOnlyIfItIsRecent(int silentAt, boolean found) {
        assertThat(foundAt(0, s)).isFalse();
        assertThat(foundAt(1, s.sync(0, "n1"))).isFalse();
        assertThat(foundAt(silentAt, s.silentMachine("n1"))).isEqualTo(found);
    }

    @Test
    void newWalShowsItUntilTheLinkReturns() {
        assertThat(foundAt(0, s.silentMachine("n1"))).isFalse();
        assertThat(
                        foundAt(
                                1,
                                s.status(
                                        ClusterStatus.NONE.withLeaderLsn(
                                                Optional.of(new Lsn(5000))))))
                .isTrue();
        assertThat(foundAt(2, s.silentMachine())).isFalse();
    }

    @Test
    void aFailoverIsNoBrokenLink() {
        assertThat(foundAt(0, s.silentMachine("n1"))).isFalse();
        assertThat(foundAt(1, s.held("n3").sync(0, "n3"))).isFalse();
    }

    private boolean foundAt(int second, Situations now) {
        link.observe(now.at(Situations.NOW + Duration.ofSeconds(second).toNanos()).get());
        return link.found();
    }
}
