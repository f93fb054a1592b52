package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.AllGroups;
import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.Strictness;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.EachGroup;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What {@code pause} and {@code resume} share: both set one key of the dynamic configuration. */
abstract class PauseSwitch extends ClusterCommand {

    private static final Logger LOG = LoggerFactory.getLogger(PauseSwitch.class);

    @Mixin private final ClusterName name = new ClusterName();

    @Option(names = "--wait", description = "wait until all members have applied it")
    private boolean wait;

    @Mixin private final AllGroups allGroups = new AllGroups();
    @Mixin private final Strictness strictness = new Strictness();

    /** Whether the cluster is to be paused. */
    abstract boolean pausing();

    @Override
    public Integer call() {
        if (allGroups.given()) {
            return switchAllGroups();
        }
        try (ClusterAccess cluster = open(clusterName(name.given()), ownGroup())) {
            ClusterView view = cluster.read();
            if (settings(view).pause() == pausing()) {
                throw new CtlException(
                        pausing() ? "Cluster is already paused" : "Cluster is not paused");
            }
            ApiAnswer answer = strictness.check(sendToAnyone(view));
            if (answer.status() != 200) {
                print(
                        "Failed: %s cluster management status code=%d, (%s)"
                                .formatted(verb(), answer.status(), answer.body()));
                return strictness.exitCode(DONE);
            }
            if (wait) {
                announceWait();
                Optional<String> missing = unconfirmed(cluster, view);
                if (missing.isPresent()) {
                    print(missing.get());
                    return FAILED;
                }
            }
            print("Success: cluster management is " + state());
            return DONE;
        }
    }

    /**
     * A group that has the state already is no error, so that a second run can finish the first.
     */
    private int switchAllGroups() {
        try (EachGroup all = allGroups.open(this, clusterName(name.given()))) {
            List<ClusterAccess> failed = new ArrayList<>(all.despiteFailures(this::switchGroup));
            if (wait) {
                announceWait();
                failed.addAll(all.without(failed).despiteFailures(this::awaitGroup));
            }
            if (!failed.isEmpty()) {
                throw new CtlException(
                        "not all groups are %s. %sRemove the cause, and run the same command again"
                                .formatted(state(), all.progress(failed)));
            }
            print(
                    "Success: cluster management is "
                            + state()
                            + " in "
                            + EachGroup.names(all.groups()));
            return DONE;
        }
    }

    private void switchGroup(ClusterAccess group) {
        ClusterView view = group.read();
        if (settings(view).pause() == pausing()) {
            print(
                    "Group "
                            + EachGroup.number(group)
                            + (pausing() ? " is already paused" : " is not paused"));
            return;
        }
        ApiAnswer answer = sendToAnyone(view);
        if (answer.status() != 200) {
            throw new CtlException(
                    "a member refused with status %d: %s"
                            .formatted(answer.status(), answer.body()));
        }
    }

    private void awaitGroup(ClusterAccess group) {
        unconfirmed(group, group.read())
                .ifPresent(missing -> {
                    throw new CtlException(missing);
                });
    }

    private String state() {
        return pausing() ? "paused" : "resumed";
    }

    private void announceWait() {
        print("'%s' request sent, waiting until it is recognized by all nodes".formatted(verb()));
    }

    private String verb() {
        return pausing() ? "pause" : "resume";
    }

    private ApiAnswer sendToAnyone(ClusterView view) {
        Map<String, @Nullable Boolean> body = new HashMap<>();
        body.put("pause", pausing() ? Boolean.TRUE : null);
        for (Member member : RoleFilter.leaderFirst(view)) {
            if (member.addresses().apiUrl().isEmpty()) {
                continue;
            }
            try {
                return session().api().send(member, "PATCH", "config", body, MemberApi.QUICK);
            } catch (ApiUnreachableException e) {
                LOG.warn("{}", e.getMessage());
            }
        }
        throw new CtlException("Can not find accessible cluster member");
    }

    /**
     * Waits for one loop iteration of every member. patronictl also reports success if no member
     * wrote its key. An operator who is about to touch a server needs certainty, so here every key
     * must confirm the change.
     *
     * @return a sentence about the members that didn't
     */
    private Optional<String> unconfirmed(ClusterAccess cluster, ClusterView before) {
        long loopWait = settings(before).timing().loopWait().toSeconds();
        session().sleep(Duration.ofSeconds(1));
        List<String> unaware =
                Waiting.poll(
                        session(),
                        Duration.ofSeconds(1),
                        loopWait + 1,
                        () -> unaware(before, cluster.read().members()),
                        List::isEmpty);
        if (unaware.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                "%s members didn't recognized %s state after %d seconds"
                        .formatted(String.join(", ", unaware), verb(), loopWait));
    }

    /**
     * The members whose keys have the old state. A member whose key is gone doesn't count, because
     * it reads the configuration first when it returns.
     */
    private List<String> unaware(ClusterView before, Map<MemberName, Member> now) {
        return before.members().keySet().stream()
                .map(now::get)
                .filter(member -> member != null && member.status().pause() != pausing())
                .map(member -> member.name().value())
                .toList();
    }
}
