package io.kumki.ctl.install;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Passwords;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.dcs.cluster.ProcedureState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Puts renewed passwords in force once all machines have them, with the agents' password rotation.
 *
 * <p>Every installation asks the members to compare their next passwords, and only the last one
 * finds them equal. Installations that run at the same time share one request.
 */
record Rotation(Session session, ClusterAccess cluster, Bundle bundle, NodeFile file) {

    /** An agent may answer the first requests before it has reloaded its file. */
    private static final int TRIES = 4;

    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** As for {@code kumkictl passwords rotate}. */
    private static final Duration ANSWER_LIMIT = Duration.ofMinutes(1);

    /** The agents give up earlier, also after a failover. */
    private static final Duration RUN_LIMIT = Duration.ofMinutes(5);

    private static final ProcedureKind KIND = ProcedureKind.PASSWORD_ROTATION;

    /** Whether the file has a next password from this bundle. */
    static boolean isPending(Bundle bundle, NodeFile file) {
        return bundle.passwords().renewedIn() > 0
                && Passwords.RENEWED.stream()
                        .allMatch(use ->
                                new RolePasswords(file, use)
                                        .next()
                                        .equals(Optional.of(bundle.passwords().of(use))));
    }

    /** Returns what the new passwords wait for, or empty if the leader has them. */
    Optional<String> run() {
        Optional<String> obstacle = attempt();
        for (int tries = 1; tries < TRIES && obstacle.isPresent(); tries++) {
            session.sleep(PAUSE);
            obstacle = attempt();
        }
        return obstacle;
    }

    /** Says why a server may still need the old passwords, or bring them back in a failover. */
    Optional<String> needForOldPasswords() {
        ClusterView view = cluster.read();
        try {
            return absence(view)
                    .or(() ->
                            view.members().values().stream()
                                    .filter(member -> !hasNewPasswords(member))
                                    .findFirst()
                                    .map(member -> member.name() + " hasn't replayed the change"));
        } catch (CtlException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private Optional<String> attempt() {
        awaitEnd();
        ClusterView view = cluster.read();
        Optional<Member> leader = view.leaderMember();
        if (leader.isEmpty()) {
            return Optional.of("the cluster has no leader");
        }
        if (hasNewPasswords(leader.get())) {
            return Optional.empty();
        }
        Optional<String> refusal = absence(view).or(this::request);
        if (refusal.isPresent()) {
            return refusal;
        }
        awaitEnd();
        view = cluster.read();
        if (view.leaderMember().filter(this::hasNewPasswords).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                in(view, Phase.FAILED)
                        .map(run -> "the rotation was given up: " + run.detail().replace('\n', ' '))
                        .orElse("another machine lacks them"));
    }

    /** Starts the rotation if all members agree, and otherwise says which ones don't. */
    private Optional<String> request() {
        change(view ->
                in(view, Phase.CHECKING).isPresent() || isRunning(view)
                        ? view.procedures()
                        : ProcedureRequests.check(view, KIND, Map.of(), session.clock().instant()));
        Optional<String> silence = Waiting.until(session, ANSWER_LIMIT, this::missingAnswers);
        Optional<ProcedureRun> checked = in(cluster.read(), Phase.CHECKING);
        Optional<String> refusal = silence.or(() -> checked.flatMap(Rotation::objections));
        checked.ifPresent(run ->
                change(view -> {
                    if (in(view, Phase.CHECKING)
                            .filter(same -> same.number() == run.number())
                            .isEmpty()) {
                        return view.procedures();
                    }
                    return refusal.isPresent()
                            ? ProcedureRequests.cancel(view)
                            : ProcedureRequests.start(view, run.number());
                }));
        return refusal;
    }

    private Optional<String> missingAnswers() {
        ClusterView view = cluster.read();
        return in(view, Phase.CHECKING)
                .map(run -> ProcedureRequests.silent(view, run))
                .filter(silent -> !silent.isEmpty())
                .map(silent -> "there is no answer from " + silent);
    }

    /** The agents' advice about {@code next_password} is for files that are edited by hand. */
    private static Optional<String> objections(ProcedureRun run) {
        return Optional.of(
                        run.reports().entrySet().stream()
                                .filter(report -> !report.getValue().ok())
                                .map(report ->
                                        report.getValue().text().contains("same next_password")
                                                ? report.getKey() + " lacks them"
                                                : report.getKey()
                                                        + " says: "
                                                        + report.getValue().text())
                                .collect(Collectors.joining(", and ")))
                .filter(text -> !text.isEmpty());
    }

    private void awaitEnd() {
        Waiting.until(
                        session,
                        RUN_LIMIT,
                        () ->
                                Optional.of("the " + KIND.title())
                                        .filter(_ -> isRunning(cluster.read())))
                .ifPresent(run -> {
                    throw new CtlException(run + " hasn't ended. See kumkictl list");
                });
    }

    static boolean isRunning(ClusterView view) {
        return view.procedures().of(KIND).filter(ProcedureRun::active).isPresent();
    }

    private static Optional<ProcedureRun> in(ClusterView view, Phase phase) {
        return view.procedures().of(KIND).filter(run -> run.phase() == phase);
    }

    private void change(Function<ClusterView, ProcedureState> change) {
        ProcedureFlow.update(
                () -> change.apply(cluster.read()),
                next -> cluster.write(cluster.store().putProcedure(next)));
    }

    /** A machine that has never joined may itself be waiting for the new passwords. */
    private Optional<String> absence(ClusterView view) {
        Set<MemberName> joined = cluster.await(cluster.store().readRoster()).members().keySet();
        return bundle.cluster().layout().machines().stream()
                .filter(machine ->
                        !machine.added()
                                || joined.isEmpty()
                                || joined.contains(new MemberName(machine.name())))
                .map(Machine::name)
                .filter(name -> view.member(new MemberName(name)).isEmpty())
                .findFirst()
                .map(name -> "no agent runs on " + name);
    }

    private boolean hasNewPasswords(Member server) {
        return Passwords.RENEWED.stream()
                .allMatch(use ->
                        RoleLogin.of(session, new RolePasswords(file, use).role())
                                .accepts(server, bundle.passwords().of(use)));
    }
}
