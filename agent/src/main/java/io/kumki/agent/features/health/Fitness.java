package io.kumki.agent.features.health;

import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.ha.model.Situation;
import io.kumki.health.Evidence;
import io.kumki.health.Finding;
import io.kumki.health.MemberFacts;
import io.kumki.health.Proofs;
import io.kumki.health.Report;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a standby judge itself as {@code kumkictl doctor} would. Its member key publishes the
 * result, so the leader and the other standbys can prefer a fit member without asking. Thread-safe.
 */
public final class Fitness {

    private static final Logger LOG = LoggerFactory.getLogger(Fitness.class);

    /** A new standby has its own work to do first. */
    private static final Duration SETTLING = Duration.ofSeconds(20);

    /** The self-tests aren't repeated more often. */
    private static final Duration INTERVAL = Duration.ofMinutes(5);

    private static final Duration WHILE_UNFIT = Duration.ofSeconds(30);

    private final PeriodicWork work =
            new PeriodicWork(
                    Background.virtual("fitness"),
                    LOG,
                    "can't test whether this standby is fit to lead");
    private final Runnable wake;
    private volatile Optional<Evidence.Members> members = Optional.empty();
    private volatile Optional<Situation> following = Optional.empty();
    private volatile Optional<String> unfit = Optional.empty();
    private volatile boolean complete;

    // the loop's context only
    private long sinceNanos;

    /**
     * @param wake starts a turn, from any thread
     */
    public Fitness(Runnable wake) {
        this.wake = wake;
    }

    /**
     * The last judgement, in words that any reader may see. It outlasts a restart of the server.
     */
    public Optional<String> unfit() {
        return unfit;
    }

    /** Nothing is judged until this is called. */
    public void asks(Evidence.Members source) {
        members = Optional.of(source);
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        if (following.isEmpty()) {
            sinceNanos = s.nowNanos();
        }
        following =
                Optional.of(s)
                        .filter(_ ->
                                s.otherLeads()
                                        && s.server().standby()
                                        && !s.self().tags().nofailover());
        boolean urgent =
                s.cluster()
                        .procedures()
                        .active()
                        .filter(run -> run.kind() == ProcedureKind.ROLLING_RESTART)
                        .isPresent();
        if (s.server().primary()) {
            unfit = Optional.empty();
            complete = false;
        } else if (following.isPresent()
                && (urgent || s.since(sinceNanos).compareTo(SETTLING) >= 0)) {
            work.startIfDue(
                    urgent || unfit.isPresent() || !complete ? WHILE_UNFIT : INTERVAL, this::judge);
        }
    }

    /**
     * An operator has repeated the self-tests, and the next action should agree with what they
     * show.
     */
    void testsRepeated() {
        work.startSoon(this::judge);
    }

    private void judge() {
        Optional<Situation> seen = following;
        Optional<Member> self = seen.flatMap(s -> s.cluster().member(s.me()));
        Optional<Member> leader = seen.flatMap(s -> s.cluster().leaderMember());
        if (members.isEmpty() || self.isEmpty() || leader.isEmpty()) {
            return;
        }
        Evidence.Members source = members.get();
        List<Report> reports = List.of(source.report(self.get()), source.report(leader.get()));
        complete = false;
        if (!reports.stream().allMatch(Report::running)) {
            return;
        }
        Map<Member, MemberFacts> facts =
                reports.stream().collect(Collectors.toMap(Report::member, source::facts));
        // without the leader's tests, a library that all members lack would count against this one
        if (facts.values().stream().anyMatch(one -> one.own().isEmpty())) {
            return;
        }
        complete =
                facts.values().stream()
                        .flatMap(one -> one.own().orElseThrow().tests().stream())
                        .allMatch(test -> test.age().isPresent());
        Proofs proofs = new Proofs(seen.orElseThrow().cluster(), reports, facts, List.of());
        // DamageWatch publishes damaged pages itself, because they need no leader to compare with
        publish(
                proofs.unfit(reports.getFirst()).stream()
                        .filter(finding -> finding.check() != Finding.Check.checksums)
                        .findFirst());
    }

    private void publish(Optional<Finding> problem) {
        Optional<String> now = problem.map(finding -> finding.toOpen().problem());
        if (!now.equals(unfit)) {
            unfit = now;
            problem.ifPresentOrElse(
                    finding ->
                            LOG.atWarn()
                                    .addKeyValue("reason", finding.problem())
                                    .addKeyValue("remedy", finding.remedy())
                                    .log(
                                            "this standby isn't fit to lead, so other members are preferred"),
                    () -> LOG.info("this standby is fit to lead again"));
            wake.run();
        }
    }
}
