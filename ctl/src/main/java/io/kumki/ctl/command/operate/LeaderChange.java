package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.Strictness;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.doctor.LossWarnings;
import io.kumki.ctl.explain.PhaseTimes;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.WaitLimit;
import java.time.OffsetDateTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * What {@code switchover} and {@code failover} share: ask for what is missing, confirm, send the
 * request to a member, and if it gives no answer write the request to etcd.
 */
abstract class LeaderChange extends ClusterCommand {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderChange.class);

    /** A member that is too old for {@code POST /switchover} says so with this status and text. */
    private static final int NOT_IMPLEMENTED = 501;

    private static final String UNSUPPORTED = "Server does not support this operation";

    @Mixin private final ClusterName name = new ClusterName();

    @Option(names = "--candidate", paramLabel = "NAME", description = "the member that takes over")
    private @Nullable String candidate;

    @Option(names = "--force", description = "don't ask for confirmation")
    boolean force;

    @Mixin private final Strictness strictness = new Strictness();

    /** The request as far as it is known. */
    record Wish(
            Optional<MemberName> leader,
            Optional<MemberName> candidate,
            Optional<OffsetDateTime> time,
            WaitLimit waitLimit,
            Optional<Site> site) {

        Map<String, @Nullable Object> body() {
            Map<String, @Nullable Object> body = new LinkedHashMap<>();
            body.put("candidate", candidate.map(MemberName::value).orElse(null));
            leader.ifPresent(member -> body.put("leader", member.value()));
            site.ifPresent(wanted -> body.put("site", wanted.value()));
            time.ifPresent(at -> body.put("scheduled_at", Timestamps.iso(at)));
            if (leader.isPresent()) {
                body.put(FailoverRequest.PREPARE_CANDIDATE, true);
                body.putAll(waitLimit.fields());
            }
            return body;
        }

        FailoverRequest request() {
            return new FailoverRequest(
                            leader,
                            candidate,
                            time.map(Timestamps::iso),
                            0,
                            Optional.of(System.getProperty("user.name") + " with kumkictl"),
                            waitLimit,
                            leader.isPresent(),
                            Optional.empty())
                    .withSite(site);
        }
    }

    /** {@code switchover} or {@code failover}. */
    abstract String action();

    /** The member that steps down, as given or asked for; empty for a failover. */
    abstract Optional<MemberName> leader(ClusterView view, String clusterName);

    /** When, as given or asked for; empty for now. */
    abstract Optional<OffsetDateTime> time(ClusterView view);

    /** The question before anything happens, and the error if the answer is no. */
    abstract void confirm(ClusterView view, String clusterName, Wish wish);

    /** Further checks and questions about the candidate. */
    abstract void checkCandidate(ClusterView view, Optional<MemberName> chosen);

    WaitLimit waitLimit() {
        return WaitLimit.DEFAULT;
    }

    /** Whether the operator may name this member as the candidate. */
    boolean offers(Member member) {
        return true;
    }

    /** Where the next leader should be, if the members may choose it. */
    Optional<Site> site(ClusterView view) {
        return Optional.empty();
    }

    void refuseCandidateWith(@Nullable String site) {
        if (site != null && candidate != null) {
            throw new CtlException("--site and --candidate exclude each other. Give one of them");
        }
    }

    @Override
    public Integer call() {
        String clusterName = clusterName(name.given());
        try (ClusterAccess cluster = open(clusterName, chosenGroup())) {
            Groups groups = cluster.readGroups();
            print("Current cluster topology");
            printMembers(cluster, groups);
            if (!groupMissing()) {
                return change(cluster, groups.view(cluster.group().orElse(0)));
            }
        }
        try (ClusterAccess cluster = open(clusterName, requiredGroup(!force))) {
            return change(cluster, cluster.read());
        }
    }

    /** Asks for what is missing, sends the request, and returns the exit code. */
    int change(ClusterAccess cluster, ClusterView view) {
        Optional<MemberName> leader = leader(view, cluster.name());
        Optional<Site> site = site(view);
        Optional<MemberName> chosen =
                site.isPresent() ? Optional.empty() : candidate(view, cluster.name());
        checkCandidate(view, chosen);
        Optional<OffsetDateTime> time = time(view);
        // a script's failover mustn't wait for a leader that may be dead
        if (leader.isPresent() || !force) {
            LossWarnings warnings = new LossWarnings(session());
            warnings.ofLeaderChange(view);
            chosen = warnings.ofCandidates(view, chosen, site);
        }
        Wish wish =
                new Wish(
                        leader,
                        chosen,
                        time,
                        waitLimit(),
                        chosen.isPresent() ? Optional.empty() : site);
        if (!force) {
            confirm(view, cluster.name(), wish);
        }
        Member target =
                view.leaderMember()
                        .or(() -> wish.candidate().flatMap(view::member))
                        .orElseThrow(() -> new CtlException("This cluster has no leader"));
        try (Progress _ = console().progress("Waiting for the " + action())) {
            ApiAnswer answer = strictness.check(send(target, wish));
            report(cluster, answer);
            if (answer.status() >= 300 && wish.waitLimit().givesUp()) {
                return FAILED;
            }
            if (answer.status() == 200
                    && leader.isPresent()
                    && view.leadership() instanceof Leadership.Held ended) {
                PhaseTimes.read(session(), cluster, ended).ifPresent(this::print);
            }
        } catch (ApiUnreachableException e) {
            LOG.warn("{}", e.getMessage());
            strictness.unconfirmed();
            print(now() + " Could not " + action() + " using Patroni api, falling back to DCS");
            WriteOutcome written =
                    cluster.write(
                            cluster.store().putFailover(wish.request(), OptionalLong.empty()));
            if (written instanceof WriteOutcome.Rejected(String reason, _)) {
                throw new CtlException("failed to write failover key into DCS: " + reason);
            }
            printMembers(cluster, view);
        }
        return strictness.exitCode(DONE);
    }

    private ApiAnswer send(Member target, Wish wish) throws ApiUnreachableException {
        MemberApi api = session().api();
        ApiAnswer answer = api.send(target, "POST", action(), wish.body(), MemberApi.WORK);
        boolean tooOld = answer.status() == NOT_IMPLEMENTED && answer.body().contains(UNSUPPORTED);
        return tooOld && !action().equals("failover")
                ? api.send(target, "POST", "failover", wish.body(), MemberApi.WORK)
                : answer;
    }

    private void report(ClusterAccess cluster, ApiAnswer answer) {
        if (answer.status() == 200 || answer.status() == 202) {
            ClusterView after = cluster.read();
            print(now() + " " + answer.body());
            printMembers(cluster, after);
        } else {
            print(
                    "%s failed, details: %d, %s%s"
                            .formatted(
                                    capitalized(),
                                    answer.status(),
                                    answer.body(),
                                    answer.reason().map(reason -> " (" + reason + ")").orElse("")));
        }
    }

    private String capitalized() {
        return Character.toUpperCase(action().charAt(0)) + action().substring(1);
    }

    private Optional<MemberName> candidate(ClusterView view, String clusterName) {
        Optional<MemberName> leader = view.leader();
        List<String> names =
                view.members().values().stream()
                        .filter(member -> !leader.equals(Optional.of(member.name())))
                        .filter(member -> !member.tags().nofailover() && offers(member))
                        .map(member -> member.name().value())
                        .toList();
        if (names.isEmpty()) {
            throw new CtlException("No candidates found to " + action() + " to");
        }
        String wanted = candidate;
        if (wanted == null && !force) {
            String quoted =
                    names.stream().map(n -> "'" + n + "'").collect(Collectors.joining(", "));
            wanted = console().prompt("Candidate [" + quoted + "]", "");
        }
        if (wanted == null || wanted.isEmpty()) {
            return Optional.empty();
        }
        if (leader.isPresent() && leader.get().value().equals(wanted)) {
            throw new CtlException(
                    "Member " + wanted + " is already the leader of cluster " + clusterName);
        }
        if (!names.contains(wanted)) {
            throw new CtlException(
                    "Member %s does not exist in cluster %s or is tagged as nofailover"
                            .formatted(wanted, clusterName));
        }
        return Optional.of(new MemberName(wanted));
    }

    static boolean synchronous(ClusterView view) {
        return settings(view).synchronousMode() != SynchronousMode.OFF;
    }
}
