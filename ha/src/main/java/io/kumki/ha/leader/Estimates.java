package io.kumki.ha.leader;

import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.ReplayPace;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** How long writes would stop if this member's primary failed now. */
public final class Estimates {

    /** The start of a server, without its recovery. */
    private static final Duration START = Duration.ofMillis(500);

    /** An election and a promotion, without the replay. */
    private static final Duration HAND_OVER = Duration.ofMillis(1_500);

    private Estimates() {}

    /** A restart in place. */
    public static Duration crashRecovery(Situation s) {
        return START.plus(ReplayPace.usualTimeFor(s.server().health().redoBytes()));
    }

    /** A crash of the server, after which the agent takes the quicker way that is allowed. */
    public static Duration crash(Situation s) {
        Duration inPlace = crashRecovery(s);
        return replayOfSuccessor(s)
                .filter(_ -> SlowRecovery.applies(s) && SlowRecovery.isLong(s, inPlace))
                .map(replay -> Durations.shorter(inPlace, handOver(replay)))
                .orElse(inPlace);
    }

    static Duration handOver(Duration replay) {
        return HAND_OVER.plus(replay);
    }

    /** The death of the machine; empty if no standby could take over. */
    public static Optional<Duration> failover(Situation s) {
        Duration notice =
                FastFailover.applies(s.cluster(), s.settings())
                        ? ShortLease.OVER_AFTER
                        : s.settings().timing().ttl();
        return replayOfSuccessor(s).map(replay -> notice.plus(handOver(replay)));
    }

    /** What each standby of this primary must replay before its promotion. */
    public static SortedMap<MemberName, Duration> replay(Situation s) {
        SortedMap<MemberName, Duration> times = new TreeMap<>();
        if (s.server().answer().orElse(null) instanceof Answer.Primary primary) {
            for (MemberName name : s.cluster().members().keySet()) {
                primary.info().senders().stream()
                        .filter(sender ->
                                sender.sendsWal()
                                        && ApplicationNames.same(name, sender.applicationName()))
                        .map(sender ->
                                s.memory()
                                        .leader()
                                        .replay()
                                        .timeFor(name, ReplayPace.backlogBytes(sender)))
                        .forEach(time -> times.put(name, time));
            }
        }
        return times;
    }

    /** An election compares only the received WAL, so the slowest standby may win. */
    private static Optional<Duration> replayOfSuccessor(Situation s) {
        SortedMap<MemberName, Duration> times = replay(s);
        return s.cluster().members().values().stream()
                .filter(member -> !member.tags().nofailover())
                .map(Member::name)
                .filter(name -> !SyncKey.syncActive(s) || s.cluster().sync().namesStandby(name))
                .flatMap(name -> Stream.ofNullable(times.get(name)))
                .max(Comparator.naturalOrder());
    }
}
