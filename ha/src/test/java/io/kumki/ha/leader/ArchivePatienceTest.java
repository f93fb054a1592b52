package io.kumki.ha.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.ArchivePatience;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** When an elected standby at position 1000 may give up on the archive early. */
class ArchivePatienceTest {
    static Stream<Arguments> elections() {
        return Stream.of(
                argumentSet("a fast failover", elected(1000), ArchivePatience.BRIEF),
                argumentSet("the stream announced more WAL", elected(1001), ArchivePatience.FULL),
                argumentSet(
                        "the leader published more WAL",
                        elected(1000)
                                .status(
                                        ClusterStatus.NONE.withLeaderLsn(
                                                Optional.of(new Lsn(1001)))),
                        ArchivePatience.FULL),
                argumentSet(
                        "the leader's machine answers",
                        elected(1000).silentMachine(),
                        ArchivePatience.FULL),
                argumentSet(
                        "asynchronous",
                        elected(1000).set("synchronous_mode", false),
                        ArchivePatience.FULL),
                argumentSet(
                        "without the option",
                        elected(1000).set("fast_failover", false),
                        ArchivePatience.FULL));
    }

    @ParameterizedTest
    @MethodSource("elections")
    void onlyAStandbyWithAllKnownWalHurries(Situations s, ArchivePatience patience) {
        assertThat(Rules.decide(s.get()).actions())
                .containsExactly(new Action.Start(new Operation.KeepTimeline(2, patience)));
    }

    private static Situations elected(long announced) {
        var stream = new LocalServer.Receiver("streaming", "n1", 5432, "n2", new Lsn(announced));
        var answer =
                new LocalServer.Answer.Standby(
                        Situations.INFO,
                        2,
                        Situations.POSITION,
                        Situations.POSITION,
                        Optional.empty(),
                        false,
                        Optional.of(stream),
                        true,
                        false,
                        List.of(),
                        true);
        return Situations.standby()
                .held("n2")
                .fastFailover()
                .set("synchronous_mode", true)
                .sync(0, "n1", "n2")
                .silentMachine("n1")
                .answers(answer);
    }
}
