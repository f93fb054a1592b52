package io.kumki.ha.leader;

import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.SiteSwitchover;
import io.kumki.ha.election.Candidates;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A switchover to a site, or past an unfit member. The leader writes the best standby into the
 * request, so that all members read the same candidate, also those that ignore sites.
 */
final class SiteRequest {

    private SiteRequest() {}

    /** The members to ask: the candidate, else those in the site, else all. */
    static List<Member> toAsk(Situation s, FailoverRequest request) {
        Optional<Site> site = openSite(request);
        return OtherMembers.toAsk(s, request.candidate()).stream()
                .filter(member -> site.isEmpty() || member.site().equals(site))
                .toList();
    }

    /** Empty unless the request still needs a candidate. */
    static Optional<Decision> chooses(Situation s, FailoverRequest request, List<Member> asked) {
        return openSite(request)
                .map(site -> chooses(s, request, site, asked))
                .or(() -> passesUnfit(s, request, asked));
    }

    private static Optional<Decision> passesUnfit(
            Situation s, FailoverRequest request, List<Member> asked) {
        if (request.candidate().isPresent()
                || asked.stream().allMatch(member -> member.unfit().isEmpty())) {
            return Optional.empty();
        }
        return best(s, asked)
                .filter(member ->
                        member.unfit().isEmpty() && StepDownRules.streamsFromHere(s, member))
                .map(member -> names(s, request, member, "that is fit to lead"));
    }

    private static Optional<Member> best(Situation s, List<Member> asked) {
        return asked.stream()
                .filter(member -> refusal(s, member).isEmpty())
                .max(
                        Comparator.comparing((Member one) -> StepDownRules.streamsFromHere(s, one))
                                .thenComparing(one -> one.unfit().isEmpty())
                                .thenComparingInt(one -> one.tags().failoverPriority())
                                .thenComparing(one -> s.cluster().sync().namesStandby(one.name()))
                                .thenComparing(one -> position(s, one)));
    }

    private static Decision names(Situation s, FailoverRequest request, Member best, String among) {
        return Decision.of(
                        "switchover.chooses-candidate",
                        best.name() + " is the best standby " + among,
                        s.memory(),
                        new Action.ReplaceRequest(request.preparing(best.name())))
                .atOnce();
    }

    private static Optional<Site> openSite(FailoverRequest request) {
        return request.site().filter(_ -> request.candidate().isEmpty());
    }

    private static Decision chooses(
            Situation s, FailoverRequest request, Site site, List<Member> asked) {
        SortedMap<MemberName, String> refusals = new TreeMap<>();
        asked.forEach(
                member -> refusal(s, member).ifPresent(why -> refusals.put(member.name(), why)));
        Optional<Member> best = best(s, asked);
        if (best.isEmpty()) {
            return Decision.of(
                    "switchover.refused",
                    "no member in the site "
                            + site
                            + " can take over: "
                            + OtherMembers.describe(refusals),
                    s.memory(),
                    new Action.ClearRequest(OptionalLong.of(request.modRevision())));
        }
        return names(s, request, best.get(), "in the site " + site);
    }

    private static Optional<String> refusal(Situation s, Member member) {
        PeerAnswer answer =
                OtherMembers.answers(s)
                        .getOrDefault(
                                member.name(), new PeerAnswer.Unreachable("it was not asked"));
        return SyncKey.syncActive(s) && SiteSwitchover.isNeverSynchronous(member, s.cluster())
                ? Optional.of("its tags keep it from becoming synchronous")
                : Candidates.refusal(answer, Optional.empty(), s.cluster(), s.settings());
    }

    private static Lsn position(Situation s, Member member) {
        return OtherMembers.answers(s).get(member.name()) instanceof PeerAnswer.Reached reached
                ? reached.position()
                : Lsn.ZERO;
    }
}
