package io.kumki.ctl.install.update;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.RoleLogin;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.EachGroup;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Passwords;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Puts renewed passwords in force once all machines have them, with the agents' password rotation.
 *
 * <p>Every installation asks the members to compare their next passwords, and only the last one
 * finds them equal.
 *
 * @param groups the cluster, or its Citus groups with the coordinator last
 */
record Rotation(Session session, List<ClusterAccess> groups, Bundle bundle, NodeFile file) {

    /** An agent may answer the first requests before it has reloaded its file. */
    private static final int TRIES = 4;

    private static final Duration PAUSE = Duration.ofSeconds(1);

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
        return Waiting.poll(session, PAUSE, TRIES, this::attempt, Optional::isEmpty);
    }

    /** Says why a server may still need the old passwords, or bring them back in a failover. */
    Optional<String> needForOldPasswords() {
        try {
            return absence()
                    .or(() ->
                            groups.stream()
                                    .flatMap(group -> group.read().members().values().stream())
                                    .filter(member -> !hasNewPasswords(member))
                                    .findFirst()
                                    .map(member -> member.name() + " hasn't replayed the change"));
        } catch (CtlException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private Optional<String> attempt() {
        List<RotationRequest> all =
                groups.stream().map(group -> new RotationRequest(session, group)).toList();
        all.forEach(RotationRequest::awaitEnd);
        for (ClusterAccess group : groups) {
            if (group.read().leaderMember().isEmpty()) {
                return Optional.of(
                        (group.citus() ? "group " + EachGroup.number(group) : "the cluster")
                                + " has no leader");
            }
        }
        List<RotationRequest> open = all.stream().filter(one -> !isDone(one)).toList();
        if (open.isEmpty()) {
            return Optional.empty();
        }
        // the coordinator compares its passwords with those of every worker
        List<RotationRequest> needed = open.contains(all.getLast()) ? all : open;
        return absence().or(() -> rotate(needed));
    }

    /**
     * The coordinator is checked last and starts first, as in {@code passwords rotate
     * --all-groups}.
     */
    private Optional<String> rotate(List<RotationRequest> requests) {
        List<RotationRequest.Check> open = new ArrayList<>();
        try {
            for (RotationRequest request : requests) {
                open.add(request.check());
                if (open.getLast().refusal().isPresent()) {
                    return open.getLast().refusal();
                }
            }
            while (!open.isEmpty()) {
                RotationRequest.Check next = open.removeLast();
                next.start();
                next.request().awaitEnd();
                if (!isDone(next.request())) {
                    return next.request()
                            .failure()
                            .or(() -> Optional.of("another machine lacks them"));
                }
            }
            return Optional.empty();
        } finally {
            open.forEach(RotationRequest.Check::cancel);
        }
    }

    private boolean isDone(RotationRequest request) {
        return request.cluster().read().leaderMember().filter(this::hasNewPasswords).isPresent();
    }

    private Optional<String> absence() {
        return bundle.cluster().layout().groups().stream()
                .filter(number ->
                        groups.stream().noneMatch(group -> EachGroup.number(group) == number))
                .findFirst()
                .map(number -> "no agent runs in group " + number)
                .or(() -> groups.stream().flatMap(group -> absence(group).stream()).findFirst());
    }

    /** A machine that has never joined may itself be waiting for the new passwords. */
    private Optional<String> absence(ClusterAccess cluster) {
        ClusterView view = cluster.read();
        Set<MemberName> joined = cluster.await(cluster.store().readRoster()).members().keySet();
        return bundle.cluster().layout().machinesOf(cluster.group()).stream()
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
