package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.doctor.LossWarnings;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.StandbySection;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * What {@code demote-cluster} and {@code promote-cluster} share: both set {@code standby_cluster}
 * of the dynamic configuration and wait for a leader of the other kind, as long as that takes.
 */
abstract class ClusterRoleSwitch extends CtlCommand {

    private static final String OVERWRITE = "overwrite_from";

    @Mixin private final ClusterName name = new ClusterName();

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    /** {@code demote} or {@code promote}. */
    abstract String verb();

    /** {@code demotion} or {@code promotion}. */
    abstract String noun();

    /** The role of the leader when it is done. */
    abstract ServerRole wantedRole();

    /** Whether a former leader is waited for as well. */
    abstract boolean formerLeaderComesBack();

    /**
     * The new {@code standby_cluster}; empty removes it.
     *
     * @throws CtlException if the options don't say enough
     */
    abstract Optional<SortedMap<String, Object>> remote();

    @Override
    public Integer call() {
        Optional<SortedMap<String, Object>> remote = remote();
        try (ClusterAccess cluster = open(clusterName(name.given()), OptionalInt.empty())) {
            ClusterView view = cluster.read();
            Member leader =
                    view.leaderMember()
                            .or(() -> withoutLeader(view))
                            .orElseThrow(() ->
                                    new CtlException(
                                            "Cluster has no leader, "
                                                    + noun()
                                                    + " is not possible"));
            if (isDone(view, leader)) {
                throw new CtlException("Cluster is already in the required state");
            }
            print("Current cluster topology");
            printMembers(cluster, view);
            if (remote.isPresent()) {
                new LossWarnings(session()).ofDemotion(view);
            }
            if (!force
                    && !console()
                            .confirm(
                                    "Are you sure you want to %s %s cluster?"
                                            .formatted(verb(), cluster.name()))) {
                throw new CtlException("Aborted cluster " + noun());
            }
            send(cluster, leader, remote);
            ClusterView after = await(cluster, leader);
            print(seconds() + " cluster is successfully " + verb() + "d");
            printMembers(cluster, after);
            return DONE;
        }
    }

    /** The member that receives the change if there is no leader; empty if one is required. */
    Optional<Member> withoutLeader(ClusterView view) {
        return Optional.empty();
    }

    /** Whether there is nothing to change. */
    boolean isDone(ClusterView view, Member leader) {
        return leader.status().role().equals(wantedRole());
    }

    private void send(
            ClusterAccess cluster, Member leader, Optional<SortedMap<String, Object>> remote) {
        Map<String, @Nullable Object> body =
                Collections.singletonMap("standby_cluster", remote.orElse(null));
        String failed = "Failed to %s %s cluster: ".formatted(verb(), cluster.name());
        try {
            ApiAnswer answer =
                    session().api().send(leader, "PATCH", "config", body, MemberApi.QUICK);
            if (answer.status() == StandbySection.ASKS_FIRST
                    && remote.filter(section -> !section.containsKey(OVERWRITE)).isPresent()) {
                print(answer.body());
                if (!force
                        && !console()
                                .confirm(
                                        "Discard that and %s cluster %s?"
                                                .formatted(verb(), cluster.name()))) {
                    throw new CtlException("Aborted cluster " + noun());
                }
                SortedMap<String, Object> agreed = new TreeMap<>(remote.get());
                agreed.put(OVERWRITE, address(agreed));
                send(cluster, leader, Optional.of(agreed));
                return;
            }
            if (answer.status() != 200) {
                throw new CtlException(
                        failed + "status code=" + answer.status() + ", (" + answer.body() + ")");
            }
        } catch (ApiUnreachableException e) {
            throw new CtlException(failed + e.getMessage());
        }
    }

    private static String address(SortedMap<String, Object> remote) {
        return ClusterSettings.of(Map.of(StandbySection.KEY, remote))
                .standbyCluster()
                .flatMap(ClusterSettings.StandbyCluster::address)
                .orElse("");
    }

    private ClusterView await(ClusterAccess cluster, Member former) {
        return Waiting.poll(
                session(), Duration.ofSeconds(1), cluster::read, view -> hasSwitched(view, former));
    }

    /** Prints the state if it isn't the wanted one yet. */
    private boolean hasSwitched(ClusterView view, Member former) {
        Optional<Member.Status> leader = view.leaderMember().map(Member::status);
        Optional<Member.Status> before =
                formerLeaderComesBack()
                                && view.leader()
                                        .filter(name -> !name.equals(former.name()))
                                        .isPresent()
                        ? Optional.of(
                                view.member(former.name())
                                        .map(Member::status)
                                        .orElse(
                                                Member.Status.of(
                                                        new ServerState("None"),
                                                        ServerRole.NONE,
                                                        "")))
                        : Optional.empty();
        boolean leads =
                leader.filter(status -> status.role().equals(wantedRole()))
                        .filter(Member.Status::running)
                        .isPresent();
        if (leads && before.map(Member.Status::running).orElse(true)) {
            return true;
        }
        print(
                "%s cluster is unlocked: %s, leader role: %s, leader state: %s%s"
                        .formatted(
                                seconds(),
                                view.leader().isPresent() ? "False" : "True",
                                leader.map(status -> status.role().text()).orElse("None"),
                                leader.map(status -> status.state().text()).orElse("None"),
                                before.map(status ->
                                                ", previous leader state: '" + status.state() + "'")
                                        .orElse("")));
        return false;
    }

    private String seconds() {
        return Timestamps.seconds(session().clock());
    }
}
