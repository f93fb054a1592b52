package io.kumki.ha.restore;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Origin;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Report;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts.Ended;
import io.kumki.ha.procedure.JobFacts.Task;
import io.kumki.ha.restore.RestoreFacts.Disk;
import io.kumki.ha.restore.RestoreFacts.Job;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** Which task a member runs for a restore, and what it writes to the key {@code restore}. Pure. */
public final class RestoreSteps {

    /** What must stay free for the primary that runs on the same volume. */
    public static final long RESERVE_BYTES = 512L << 20;

    private static final Duration RETRY = Duration.ofSeconds(10);

    /** How long the standbys stay down for an archiver, before they copy the leader instead. */
    private static final Duration ARCHIVE_WAIT = Duration.ofMinutes(1);

    /** Failed starts of the restored data before the restore is undone. */
    private static final int START_TRIES = 3;

    private RestoreSteps() {}

    /** The task that should run now. */
    public static Optional<Task<Job>> task(Situation s, RestoreFacts facts) {
        if (s.etcdSilent() || s.endingAsked() || facts.disk().isEmpty()) {
            return Optional.empty();
        }
        return Stream.of(
                        facts.binding(s).flatMap(current -> forGeneration(s, facts, current)),
                        discard(s, facts),
                        s.cluster()
                                .restore()
                                .request()
                                .flatMap(request -> forRequest(s, facts, request)))
                .flatMap(Optional::stream)
                .filter(task -> isDue(s, facts, task))
                .findFirst();
    }

    private static boolean isDue(Situation s, RestoreFacts facts, Task<Job> task) {
        Ended last = facts.jobs().ended().get(task.job());
        return last == null
                || last.number() != task.number()
                || s.since(last.nanos()).compareTo(RETRY) >= 0;
    }

    private static Optional<Task<Job>> forGeneration(
            Situation s, RestoreFacts facts, Generation current) {
        if (s.paused() || s.cluster().restore().requestIn(Phase.STOPPING).isPresent()) {
            return Optional.empty();
        }
        if (!facts.outdated(s, current)) {
            boolean works =
                    leads(s)
                            || s.server().answer().orElse(null)
                                            instanceof LocalServer.Answer.Standby standby
                                    && standby.timeline() >= current.timeline()
                                    && (s.self().tags().nostream()
                                            || standby.receiver()
                                                    .filter(LocalServer.Receiver::streaming)
                                                    .isPresent());
            if (works && facts.live().isPresent() && !facts.has(current)) {
                // a later undo finds each member's kept data by the leader's mark
                return when(s.ongoing().isEmpty(), Job.MARK, current.number());
            }
            return when(
                    current.stage() == Stage.CONFIRMED
                            && works
                            && facts.disk().orElseThrow().keepsAny(),
                    Job.DELETE,
                    current.number());
        }
        if (current.stage() == Stage.SWITCHING) {
            // a failure undoes the restore, which a late volume must not cause
            boolean mounted =
                    facts.live().isPresent() || !facts.disk().orElseThrow().shelf().isEmpty();
            return when(
                    mounted && s.atRest() && RestoreRules.leadsFirst(s, current),
                    Job.INSTALL,
                    current.number());
        }
        return when(s.atRest() && s.otherLeads(), Job.FOLLOW, current.number());
    }

    private static Optional<Task<Job>> discard(Situation s, RestoreFacts facts) {
        RestoreState state = s.cluster().restore();
        boolean needed =
                state.started().isPresent()
                        || state.current()
                                .filter(current -> current.stage() == Stage.SWITCHING)
                                .isPresent();
        return when(
                !needed && facts.disk().orElseThrow().shelf().contains(Disk.PREPARED),
                Job.DISCARD,
                state.request().map(Request::number).orElse(0L));
    }

    private static Optional<Task<Job>> forRequest(
            Situation s, RestoreFacts facts, Request request) {
        long number = request.number();
        if (!request.undoes() && request.member().equals(s.me()) && s.server().answer().isEmpty()) {
            return Optional.empty(); // both jobs need the server's timeline
        }
        return switch (request.phase()) {
            case CHECKING ->
                    when(
                            !request.reports().containsKey(s.me())
                                    && facts.report(Job.CHECK, number).isEmpty(),
                            Job.CHECK,
                            number);
            case PREPARING ->
                    when(
                            request.member().equals(s.me())
                                    && failure(s, facts, request).isEmpty()
                                    && facts.report(Job.PREPARE, number).isEmpty(),
                            Job.PREPARE,
                            number);
            case STOPPING, FAILED -> Optional.empty();
        };
    }

    private static Optional<Task<Job>> when(boolean due, Job job, long number) {
        return due ? Optional.of(new Task<>(job, number)) : Optional.empty();
    }

    /** Whether a running task is no longer needed, or must make room on the volume. */
    public static boolean cancels(Situation s, RestoreFacts facts, Task<Job> task) {
        boolean requested =
                s.cluster()
                        .restore()
                        .requestIn(Phase.CHECKING, Phase.PREPARING)
                        .filter(request ->
                                request.number() == task.number() && !fillsVolume(facts, request))
                        .isPresent();
        return s.endingAsked()
                || !requested && (task.job() == Job.CHECK || task.job() == Job.PREPARE);
    }

    private static boolean fillsVolume(RestoreFacts facts, Request request) {
        return !request.undoes()
                && request.phase() == Phase.PREPARING
                && facts.disk().filter(disk -> disk.freeBytes() < RESERVE_BYTES).isPresent();
    }

    /** The next content of the key, if this member has to change it. */
    public static Optional<RestoreState> write(Situation s, RestoreFacts facts) {
        RestoreState state = s.cluster().restore();
        if (s.etcdSilent()) {
            return Optional.empty();
        }
        return Stream.of(
                        state.request().flatMap(request -> advance(s, facts, request)),
                        facts.binding(s)
                                .filter(current -> current.stage() == Stage.SWITCHING)
                                .flatMap(current -> finish(s, facts, current)))
                .flatMap(Optional::stream)
                .filter(next -> !next.equals(state))
                .findFirst();
    }

    private static Optional<RestoreState> advance(
            Situation s, RestoreFacts facts, Request request) {
        RestoreState state = s.cluster().restore();
        if (request.phase() == Phase.FAILED) {
            return Optional.empty();
        }
        if (request.phase() == Phase.CHECKING) {
            return facts.report(Job.CHECK, request.number())
                    .map(report ->
                            state.with(request.with(s.me(), objection(s, request).orElse(report))))
                    .or(() ->
                            Optional.of(
                                            state.with(
                                                    request.at(
                                                            Phase.CHECKING,
                                                            "reading the repository")))
                                    .filter(_ ->
                                            request.member().equals(s.me())
                                                    && !request.undoes()
                                                    && facts.jobs().runs(Job.CHECK)));
        }
        Optional<String> failure = failure(s, facts, request);
        if (failure.isPresent() || !request.member().equals(s.me())) {
            return failure.map(why -> state.with(request.at(Phase.FAILED, why)));
        }
        if (request.phase() == Phase.PREPARING) {
            return Optional.of(
                    state.with(
                            facts.report(Job.PREPARE, request.number())
                                    .map(report -> request.at(Phase.STOPPING, report.text()))
                                    .orElseGet(
                                            () -> request.at(Phase.PREPARING, facts.progress()))));
        }
        return s.iHoldKey() && s.atRest() && facts.jobs().running().isEmpty()
                ? origin(s, facts, request)
                        .map(origin ->
                                state.withoutRequest()
                                        .with(
                                                new Generation(
                                                        request.number(),
                                                        request.target(),
                                                        s.me(),
                                                        origin,
                                                        Stage.SWITCHING,
                                                        0,
                                                        request.detail())))
                : Optional.empty();
    }

    /**
     * If such a member lost the leader key before a standby had its data, no member could be
     * elected.
     */
    private static Optional<Report> objection(Situation s, Request request) {
        boolean ledBefore =
                s.cluster()
                        .restore()
                        .current()
                        .filter(last -> last.origin().leader().equals(s.me()))
                        .isPresent();
        return request.undoes()
                        && request.member().equals(s.me())
                        && s.self().tags().nofailover()
                        && !ledBefore
                ? Optional.of(
                        new Report(
                                false,
                                "it has the tag nofailover. Remove the tag, or choose another member with --member"))
                : Optional.empty();
    }

    private static Optional<Origin> origin(Situation s, RestoreFacts facts, Request request) {
        if (request.undoes()) {
            // an earlier undo may have promoted the kept data of its member
            return s.cluster()
                    .restore()
                    .current()
                    .map(last -> last.undoes() ? last.withoutReuse() : last)
                    .map(Generation::origin);
        }
        return s.cluster()
                .systemIdentifier()
                .filter(_ -> facts.live().isPresent())
                .map(identifier -> new Origin(facts.live().getAsLong(), s.me(), identifier, true));
    }

    /** Why a request that was started must be dropped. */
    private static Optional<String> failure(Situation s, RestoreFacts facts, Request request) {
        MemberName member = request.member();
        if (s.cluster().procedures().active().isPresent() || s.cluster().reserve().isPresent()) {
            return s.cluster().procedureNotice();
        }
        if (s.paused() || s.settings().standbyCluster().isPresent()) {
            return Optional.of("the cluster entered maintenance mode or became a standby cluster");
        }
        if (request.undoes()
                && s.cluster()
                        .restore()
                        .current()
                        .filter(last -> last.stage() != Stage.CONFIRMED)
                        .isEmpty()) {
            return Optional.of("there is no restore to undo");
        }
        if (request.undoes()
                && s.settings().failsafeMode()
                && !s.cluster().leadership().heldBy(member)
                && s.cluster()
                        .failsafe()
                        .filter(listed -> !listed.isEmpty() && !listed.containsKey(member))
                        .isPresent()) {
            return Optional.of(
                    "the key \"failsafe\" doesn't name "
                            + member
                            + ", so it can't lead. Choose another member, or switch failsafe_mode off");
        }
        // any promotion may take the timeline number of the prepared data
        boolean demoted = member.equals(s.me()) && s.server().standby();
        if (!request.undoes() && (demoted || !s.cluster().leadership().heldBy(member))) {
            return Optional.of(member + " is no longer the leader");
        }
        if (!member.equals(s.me())) {
            return s.cluster().member(member).isEmpty()
                    ? Optional.of(member + " has left the cluster")
                    : Optional.empty();
        }
        // this also keeps an old request from running again after etcd was rolled back
        if (facts.report(Job.CHECK, request.number()).isEmpty()
                || facts.live().orElse(0) >= request.number()) {
            return Optional.of(
                    "the agent of " + member + " was restarted, or the request is outdated");
        }
        if (request.undoes() && usedUpOrigin(s, facts)) {
            return Optional.of("an earlier undo has already installed the kept data of " + member);
        }
        if (fillsVolume(facts, request)) {
            return Optional.of("the volume of " + member + " is nearly full");
        }
        return facts.failure(Job.PREPARE, request.number());
    }

    /** An earlier undo continues while the next one is checked and prepared. */
    private static boolean usedUpOrigin(Situation s, RestoreFacts facts) {
        Generation last = s.cluster().restore().current().orElseThrow();
        return last.undoes()
                && facts.has(last)
                && !facts.disk().orElseThrow().keeps(last.origin().number());
    }

    private static Optional<RestoreState> finish(
            Situation s, RestoreFacts facts, Generation current) {
        RestoreState state = s.cluster().restore();
        if (facts.has(current) && leads(s)) {
            return opened(s, facts, current).map(state::with);
        }
        if (!current.member().equals(s.me())) {
            return Optional.empty();
        }
        // once the data is in place the server is started, so only that start can still fail
        Optional<String> failure =
                facts.has(current)
                        ? Optional.of("PostgreSQL doesn't start; see the log of " + s.me())
                                .filter(_ -> s.memory().rejoin().failedStarts() >= START_TRIES)
                        : facts.failure(Job.INSTALL, current.number());
        if (current.undoes()) {
            return failure.map(why -> state.with(current.at(Stage.SWITCHING, 0, why)));
        }
        return failure.map(why ->
                state.withoutRequest()
                        .with(
                                new Generation(
                                        current.number() + 1,
                                        Optional.empty(),
                                        s.me(),
                                        current.origin(),
                                        Stage.SWITCHING,
                                        0,
                                        why)));
    }

    /** Until the new timeline is archived, kept data would follow the abandoned one. */
    private static Optional<Generation> opened(
            Situation s, RestoreFacts facts, Generation current) {
        Generation open = current.at(Stage.KEPT, s.timeline(), current.detail());
        if (!RestoreFacts.reusesKept(current) || !facts.disk().orElseThrow().historyPending()) {
            return Optional.of(open);
        }
        Ended installed = facts.jobs().ended().get(Job.INSTALL);
        boolean patient =
                installed != null && s.since(installed.nanos()).compareTo(ARCHIVE_WAIT) < 0;
        return patient ? Optional.empty() : Optional.of(open.withoutReuse());
    }

    private static boolean leads(Situation s) {
        return s.iHoldKey() && s.server().primary();
    }
}
