package io.kumki.restapi.routes;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.SiteSwitchover;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Refusal;
import io.vertx.core.Future;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Checks whether any member could take over now. The loop repeats the check in more detail. */
final class CandidateCheck {

    static final String NO_SUCH_CANDIDATE = "candidate does not exists";

    private final NodeControl control;

    CandidateCheck(NodeControl control) {
        this.control = control;
    }

    /**
     * Fails with a {@link Refusal} that names each member and why it can't take over.
     *
     * @param accept the request's {@code Accept} header
     */
    Future<Void> check(
            FailoverBody change, ClusterView cluster, ClusterSettings settings, String accept) {
        String action = change.leader().isPresent() ? "switchover" : "failover";
        if (change.leader().isPresent() && !change.leaderName().equals(cluster.leader())) {
            throw Refusal.text(412, "leader name does not match");
        }
        List<MemberName> members =
                change.candidateName()
                        .map(candidate -> named(candidate, change, cluster, settings))
                        .or(() -> change.site().map(site -> ofSite(site, cluster, settings)))
                        .orElseGet(() -> allCandidates(action, cluster, settings));
        return control.askCandidates(members)
                .map(answers -> {
                    if (answers.stream()
                            .allMatch(one ->
                                    one.refusal().isPresent()
                                            && !(one.onlyLags() && change.preparesCandidate()))) {
                        throw new Refusal(noCandidate(action, answers, accept));
                    }
                    return null;
                });
    }

    /** The candidates of a site. Fails with a {@link Refusal} if it has none. */
    static List<MemberName> ofSite(Site site, ClusterView cluster, ClusterSettings settings) {
        SiteSwitchover switchover = new SiteSwitchover(cluster, settings, site);
        switchover
                .refusal()
                .ifPresent(why -> {
                    throw Refusal.text(412, "switchover is not possible: " + why);
                });
        return switchover.candidates().stream().map(Member::name).toList();
    }

    private static List<MemberName> named(
            MemberName candidate,
            FailoverBody change,
            ClusterView cluster,
            ClusterSettings settings) {
        if (change.leader().isPresent()
                && settings.synchronousMode() == SynchronousMode.ON
                && !cluster.sync().namesStandby(candidate)) {
            Optional<String> why =
                    change.preparesCandidate()
                            ? cluster.member(candidate)
                                    .flatMap(member -> neverSynchronous(member, cluster))
                            : Optional.of(
                                    "add \"prepare_candidate\": true, or use kumkictl switchover, to make it synchronous first");
            if (why.isPresent()) {
                throw new Refusal(
                        Answer.text(
                                412, "candidate name does not match with sync_standby", why.get()));
            }
        }
        if (cluster.member(candidate).isEmpty()) {
            throw Refusal.text(412, NO_SUCH_CANDIDATE);
        }
        return List.of(candidate);
    }

    private static Optional<String> neverSynchronous(Member member, ClusterView cluster) {
        return SiteSwitchover.isNeverSynchronous(member, cluster)
                ? Optional.of(
                        member.name()
                                + " can't become synchronous while it has the tag nosync, nostream or replicatefrom; remove the tag and reload it, or choose another candidate")
                : Optional.empty();
    }

    private static List<MemberName> allCandidates(
            String action, ClusterView cluster, ClusterSettings settings) {
        Optional<MemberName> leader = cluster.leader();
        boolean onlySync = settings.synchronousMode() == SynchronousMode.ON;
        List<Member> others =
                cluster.members().values().stream()
                        .filter(member -> !leader.equals(Optional.of(member.name())))
                        .filter(member -> !onlySync || cluster.sync().namesStandby(member.name()))
                        .toList();
        if (onlySync && others.isEmpty()) {
            throw Refusal.text(412, action + " is not possible: can not find sync_standby");
        }
        List<MemberName> reachable =
                others.stream()
                        .filter(member -> member.addresses().apiUrl().isPresent())
                        .map(Member::name)
                        .toList();
        if (reachable.isEmpty()) {
            throw Refusal.text(
                    412, action + " is not possible: cluster does not have members except leader");
        }
        return reachable;
    }

    /** Existing tools compare the text, so the reasons are sent separately. */
    private static Answer noCandidate(
            String action, List<NodeControl.Candidacy> answers, String accept) {
        String text = action + " is not possible: no good candidates have been found";
        Map<String, String> members = new LinkedHashMap<>();
        answers.forEach(one -> members.put(one.name().value(), one.refusal().orElse("")));
        String reasons =
                members.entrySet().stream()
                        .map(one -> one.getKey() + ": " + one.getValue())
                        .collect(Collectors.joining("; "));

        if (accept.contains(Answer.JSON)) {
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("message", text);
            document.put("candidates", members);
            return Answer.json(412, document);
        }
        return answers.isEmpty() ? Answer.text(412, text) : Answer.text(412, text, reasons);
    }
}
