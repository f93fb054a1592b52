package io.kumki.ctl.command.configure;

import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.EachGroup;
import io.kumki.dcs.cluster.DynamicConfig;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** One change of the dynamic configuration, applied to what each Citus group has. */
record GroupEdits(EachGroup all, Map<ClusterAccess, ConfigEdit> edits) {

    static GroupEdits of(EachGroup all, UnaryOperator<Map<String, @Nullable Object>> change) {
        Map<ClusterAccess, ConfigEdit> edits = new LinkedHashMap<>();
        all.check(group -> {
            DynamicConfig config = EditConfigCommand.configOf(group);
            ConfigEdit edit =
                    new ConfigEdit(
                            all.session(),
                            group,
                            config,
                            change.apply(ConfigTree.merge(config.values(), Map.of())));
            if (!edit.changesNothing()) {
                edit.refuseUnstorable();
            }
            edits.put(group, edit);
        });
        return new GroupEdits(all, edits);
    }

    List<ClusterAccess> changedGroups() {
        return all.groups().stream().filter(group -> !edit(group).changesNothing()).toList();
    }

    List<String> difference() {
        List<String> lines = new ArrayList<>();
        edits.forEach((group, edit) -> {
            String title = "Group " + EachGroup.number(group);
            if (edit.changesNothing()) {
                lines.add(title + ": not changed");
            } else {
                lines.add(title + ":");
                lines.addAll(edit.difference());
            }
        });
        return lines;
    }

    /** Prints each warning once, with the groups that it is about. */
    void check() {
        Map<String, List<ClusterAccess>> warnings = new LinkedHashMap<>();
        for (ClusterAccess group : changedGroups()) {
            for (String warning : edit(group).warnings()) {
                warnings.computeIfAbsent(warning, _ -> new ArrayList<>()).add(group);
            }
        }
        warnings.forEach((warning, groups) ->
                all.session()
                        .console()
                        .printError("Warning: " + EachGroup.names(groups) + ": " + warning));
        all.check(group -> {
            edit(group).refuseMistakenRemote();
            refuseSharedRemote(edit(group));
        });
    }

    private void refuseSharedRemote(ConfigEdit edit) {
        if (edit.movesRemote()
                && edits.values().stream()
                                .filter(other -> other.remote().equals(edit.remote()))
                                .count()
                        > 1) {
            throw new CtlException(
                    "several groups would follow "
                            + edit.remote().orElseThrow()
                            + ". Each needs its own source, so set standby_cluster with --group");
        }
    }

    /** The question may have been open for long, so all groups are read again first. */
    void write() {
        all.check(group -> edit(group).refuseConcurrentChange(group.read()));
        all.untilFailure(
                group -> {
                    if (!edit(group).changesNothing()) {
                        if (!edit(group).write()) {
                            throw ConfigEdit.concurrentChange();
                        }
                        all.session()
                                .console()
                                .print("Configuration changed in group " + EachGroup.number(group));
                    }
                },
                _ -> "Make the same change again, which skips the groups that have it");
    }

    private ConfigEdit edit(ClusterAccess group) {
        return Objects.requireNonNull(edits.get(group));
    }
}
