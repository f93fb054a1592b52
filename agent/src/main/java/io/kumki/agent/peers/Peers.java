package io.kumki.agent.peers;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.restapi.Lease;
import io.kumki.restapi.NodeControl.FailsafeCall;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;

/** The other members' REST APIs. */
public interface Peers {

    /**
     * Asks all for their state at once ({@code GET api_url?fresh=true}).
     *
     * @return never fails; has an entry for each member, after {@code limit} at the latest
     */
    Future<SortedMap<MemberName, PeerAnswer>> ask(List<Member> members, Duration limit);

    /**
     * Asks the leader what is left of its lease ({@code GET api_url}).
     *
     * @return never fails; empty if it doesn't say, after {@code limit} at the latest
     */
    Future<Optional<Lease>> askLease(Member leader, Duration limit);

    /**
     * Asks all members in parallel to confirm the sender as leader ({@code POST /failsafe}).
     *
     * @param members their REST addresses
     * @return never fails; has an entry for each member, after {@code limit} at the latest
     */
    Future<SortedMap<MemberName, FailsafeReply>> askFailsafe(
            SortedMap<MemberName, String> members, FailsafeCall call, Duration limit);

    /**
     * Watches a member's machine, and reports each change on the loop's context. A machine that
     * never answered isn't reported, because its address may be wrong.
     *
     * @return ends the watch
     */
    Runnable watchMachine(Member member, Consumer<Pulse> listener);

    /** Whether a machine accepts connections to its agent or its server. */
    enum Pulse {
        ANSWERS,
        /** The first attempts have failed. */
        LATE,
        SILENT
    }

    /** A member's reply. */
    sealed interface FailsafeReply {
        /**
         * @param position the end of its WAL, if reported
         * @param promised how long it won't run for leader, if reported
         */
        record Agreed(Optional<Lsn> position, Optional<Duration> promised)
                implements FailsafeReply {}

        record Refused(String why) implements FailsafeReply {}
    }
}
