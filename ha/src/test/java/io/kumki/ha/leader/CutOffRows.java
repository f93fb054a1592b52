package io.kumki.ha.leader;

import static io.kumki.ha.RulesTest.row;
import static io.kumki.ha.Situations.NOW;
import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.peer;

import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.GuardStatus;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.Situations;
import io.kumki.ha.fencing.ShortLeaseRules;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.Stall;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** A primary that has lost its standbys. */
public final class CutOffRows {

    private static final String HELD = "leader.server-held";
    private static final String KILLS = "fence.held-server";
    private static final String LEADS = "leader.holds-lock";

    private CutOffRows() {}

    public static Stream<Arguments> all() {
        return Stream.concat(holds(), strict());
    }

    private static Stream<Arguments> holds() {
        Situations resumed =
                primary()
                        .stalls(Stall.Cause.NO_SESSIONS, Duration.ofSeconds(15))
                        .guard(it -> it.withHoldChangedNanos(OptionalLong.of(NOW)));
        return Stream.of(
                row("held, with the leader key", held(0), HELD),
                row("a long hold is no stall", held(20).crashedFor(Duration.ofSeconds(20)), HELD),
                row("nor is it afterwards", resumed, "leader.cannot-commit"),
                row("etcd has refused the escape", refused(), "failsafe.asks-members"),
                row("the same without failsafe mode", refused().set("failsafe_mode", false), HELD),
                row(
                        "the refusal was for an earlier revision",
                        refused().guard(it -> it.withBound(1)),
                        HELD),
                row("held, without etcd", held(5).silent(), "leader.waits-for-etcd"),
                row("held beside a successor", held(1).held("n2"), "fence.another-leads"),
                row("the same in maintenance mode", held(1).held("n2").paused(), KILLS),
                row("held, and the key is free", held(1).vacant(), "election.primary-asks"),
                row(
                        "no member has taken over",
                        held(1).vacant().heard("n2", peer(1000)).heard("n3", peer(1000)),
                        "election.primary-takes-key-back"),
                row(
                        "a successor has come and gone",
                        held(1).vacant().sync(0, "n2"),
                        "election.primary-not-synchronous"),
                row("an agent that must end waits", ending(held(2).silent()), HELD),
                row("but not for long", ending(held(3).silent()), KILLS));
    }

    private static Stream<Arguments> strict() {
        return Stream.of(
                row(
                        "strict mode, and the standbys complain",
                        complaints(),
                        "server.stops-to-hand-over"),
                row(
                        "its server has stopped",
                        complaints().stopped(ClusterState.IN_PRODUCTION, false),
                        "recovery.hands-over"),
                row(
                        "the standbys are dead",
                        primary().set("synchronous_mode_strict", true).silentMachine("n2", "n3"),
                        LEADS),
                row("it still reaches one", complaints().silentMachine("n2"), LEADS),
                row(
                        "without strict mode it commits alone",
                        complaints().set("synchronous_mode_strict", false),
                        LEADS));
    }

    private static Situations refused() {
        Situations given = held(1).set("failsafe_mode", true).failsafe("n1", "n2", "n3");
        long revision = FastFailover.revision(given.get().cluster());
        Memory memory = ShortLeaseRules.afterRefusedWrite(given.get());
        return given.guard(it -> it.withBound(revision)).memory(_ -> memory);
    }

    private static Situations complaints() {
        return primary()
                .set("synchronous_mode_strict", true)
                .silentMachine("n2", "n3")
                .change("n2", CutOffRows::complaining)
                .change("n3", CutOffRows::complaining);
    }

    private static Member complaining(Member member) {
        return Situations.withGuard(
                member,
                new GuardStatus(member.guardKey(), List.of(), Optional.of(new MemberName("n1"))));
    }

    private static Situations ending(Situations given) {
        return given.command(new OperatorCommand.Shutdown());
    }

    private static Situations primary() {
        return leader().fastFailover().set("synchronous_mode", true).sync(0, "n1", "n2");
    }

    private static Situations held(int seconds) {
        OptionalLong since = OptionalLong.of(NOW - Duration.ofSeconds(seconds).toNanos());
        return primary()
                .refuses()
                .guard(it -> it.withState(ShortLease.State.HELD).withHoldChangedNanos(since));
    }
}
