package io.kumki.ctl.command.configure;

import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.OperatorYaml;
import io.kumki.ctl.output.UnifiedDiff;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.DynamicKeys;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.SettingsCheck;
import io.kumki.dcs.cluster.StandbySection;
import io.kumki.dcs.json.ConfigSize;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A new dynamic configuration for a cluster, or for one Citus group.
 *
 * @param config as it was read. The write fails if it has changed since
 */
record ConfigEdit(
        Session session,
        ClusterAccess cluster,
        DynamicConfig config,
        Map<String, @Nullable Object> changed) {

    boolean changesNothing() {
        return ConfigTree.same(config.values(), changed);
    }

    /** Refuses a wrong value for the sites, and a configuration that is too large. */
    void refuseUnstorable() {
        SettingsCheck.refusal(config.values(), changed)
                .ifPresent(why -> {
                    throw new CtlException("Nothing was changed: " + why);
                });
        Optional<String> problem;
        try {
            problem = ConfigSize.problem(changed);
        } catch (IllegalArgumentException e) {
            throw new CtlException(
                    "Nothing was changed: " + e.getMessage() + ": correct the value", e);
        }
        if (problem.isPresent()) {
            throw new CtlException(
                    "Nothing was changed: the configuration would be too large: " + problem.get());
        }
    }

    List<String> difference() {
        return UnifiedDiff.lines(OperatorYaml.block(config.values()), OperatorYaml.block(changed));
    }

    /** Like patronictl, the command still writes such values if the operator confirms. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        SettingsCheck.findings(changed).forEach(finding -> warnings.add(finding.toString()));
        List<String> unknownBefore = DynamicKeys.unknown(config.values());
        DynamicKeys.unknown(changed).stream()
                .filter(finding -> !unknownBefore.contains(finding))
                .forEach(warnings::add);
        if (!ClusterSettings.of(config).fastFailover()) {
            ClusterSettings.of(changed)
                    .stallLimitBesideFastFailover()
                    .ifPresent(problem ->
                            warnings.add(
                                    problem + ". To remove it, add -s primary_stall_timeout=null"));
        }
        warnings.addAll(LocalOverrides.of(session, cluster, config.values(), changed));
        return warnings;
    }

    /** Patroni would ignore such a section and promote the site. */
    void refuseMistakenRemote() {
        boolean same =
                Objects.equals(
                        config.values().get(StandbySection.KEY), changed.get(StandbySection.KEY));
        if (!same && StandbySection.mistake(changed).isPresent()) {
            throw new CtlException(
                    "Nothing was changed: correct standby_cluster, or remove it to let the cluster take"
                            + " writes");
        }
    }

    /** The address in {@code standby_cluster} after the change. */
    Optional<String> remote() {
        return remote(changed);
    }

    boolean movesRemote() {
        return remote().isPresent() && !remote().equals(remote(config.values()));
    }

    private static Optional<String> remote(Map<String, ? extends @Nullable Object> values) {
        return ClusterSettings.of(values)
                .standbyCluster()
                .flatMap(ClusterSettings.StandbyCluster::address);
    }

    void refuseConcurrentChange(ClusterView now) {
        if (!basedOn(now)) {
            throw concurrentChange();
        }
    }

    private boolean basedOn(ClusterView now) {
        return now.config().filter(last -> last.modRevision() == config.modRevision()).isPresent();
    }

    static CtlException concurrentChange() {
        return new CtlException("Config modification aborted due to concurrent changes");
    }

    /**
     * A new remote goes through the leader, which compares its data with the remote's first.
     * Without a leader no primary would stop.
     *
     * @return false if another write came first, so that nothing was written
     */
    boolean write() {
        if (movesRemote()) {
            ClusterView now = cluster.read();
            if (now.leaderMember().isPresent()) {
                if (!basedOn(now)) {
                    return false;
                }
                writeThrough(now.leaderMember().get());
                return true;
            }
        }
        return writeToStore();
    }

    private void writeThrough(Member leader) {
        try {
            ApiAnswer answer =
                    session.api().send(leader, "PUT", "config", changed, MemberApi.QUICK);
            if (answer.status() != 200) {
                throw new CtlException(
                        "The leader refused the change (status "
                                + answer.status()
                                + "): "
                                + answer.body());
            }
        } catch (ApiUnreachableException e) {
            throw new CtlException(
                    "A new remote in standby_cluster is checked by the leader, which doesn't answer: "
                            + e.getMessage());
        }
    }

    @SuppressWarnings("NullAway") // JSON has nulls; the port's type says so in words only
    private boolean writeToStore() {
        WriteOutcome outcome =
                cluster.write(
                        cluster.store()
                                .putConfig(
                                        new LinkedHashMap<>(changed),
                                        OptionalLong.of(config.modRevision())));
        if (outcome instanceof WriteOutcome.Rejected rejected && rejected.byEtcd()) {
            throw new CtlException("Nothing was changed: " + rejected.reason());
        }
        return outcome.applied();
    }
}
