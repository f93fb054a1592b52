package io.kumki.agent.features.backup.verify;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.Verification;
import io.kumki.restapi.VerificationStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Which member verifies, and when. Pure. */
final class VerifyPlan {

    /** The pause after a verification that couldn't run. */
    private static final Duration RETRY = Duration.ofHours(1);

    private VerifyPlan() {}

    /**
     * The named member while it leads or streams, else the first streaming standby, else the
     * leader.
     */
    static MemberName preferred(
            Collection<Member> members, MemberName leader, Optional<String> named) {
        List<MemberName> able =
                Stream.concat(
                                members.stream()
                                        .filter(member -> !member.name().equals(leader))
                                        .filter(member -> member.status().running())
                                        .filter(member -> member.streams())
                                        .map(Member::name)
                                        .sorted(),
                                Stream.of(leader))
                        .toList();
        return able.stream()
                .filter(name -> named.equals(Optional.of(name.value())))
                .findFirst()
                .orElse(able.getFirst());
    }

    static boolean due(VerificationStatus status, Instant now) {
        return status.interval()
                .filter(interval ->
                        older(status.lastVerdict(), interval, now)
                                && older(status.last(), RETRY, now))
                .isPresent();
    }

    /** A time far in the future comes from a wrong clock, and mustn't suspend the schedule. */
    private static boolean older(Optional<Verification> result, Duration age, Instant now) {
        return result.isEmpty()
                || Duration.between(result.get().ended(), now).abs().compareTo(age) >= 0;
    }

    /** Why the machine is needed for something more urgent. An unreachable etcd isn't a reason. */
    static Optional<String> obstacle(Situation s) {
        if (s.endingAsked()) {
            return Optional.of("the agent is stopping");
        }
        if (s.vacant()) {
            return Optional.of("the cluster has no leader");
        }
        if (s.cluster().procedure().isPresent()) {
            return s.cluster().procedureNotice();
        }
        return s.server().postmaster() == LocalServer.Postmaster.STOPPED
                ? Optional.of("this member's server is stopped")
                : Optional.empty();
    }
}
