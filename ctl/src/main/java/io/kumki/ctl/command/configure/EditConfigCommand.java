package io.kumki.ctl.command.configure;

import io.kumki.config.YamlReader;
import io.kumki.ctl.command.base.AllGroups;
import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.config.ConfigChange;
import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.OperatorYaml;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.EachGroup;
import io.kumki.dcs.cluster.DynamicConfig;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Changes the dynamic configuration, after showing what changes. */
@Command(name = "edit-config", description = "Change the dynamic configuration.")
public final class EditConfigCommand extends ClusterCommand {

    private static final int TRIES = 5;

    @Mixin private final ClusterName name = new ClusterName();

    @Option(
            names = {"-s", "--set"},
            paramLabel = "PATH=VALUE",
            description = "set a value, written as YAML; null removes it")
    private List<String> set = List.of();

    @Option(
            names = {"-p", "--pg"},
            paramLabel = "PARAM=VALUE",
            description = "set a PostgreSQL parameter")
    private List<String> parameters = List.of();

    @Option(names = "--apply", paramLabel = "FILE", description = "merge a YAML file (-: stdin)")
    private @Nullable String apply;

    @Option(
            names = "--replace",
            paramLabel = "FILE",
            description = "replace everything with a YAML file (-: stdin)")
    private @Nullable String replace;

    @Option(
            names = {"-q", "--quiet"},
            description = "don't show what changes")
    private boolean quiet;

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    @Mixin private final AllGroups allGroups = new AllGroups();

    @Override
    public Integer call() {
        if (allGroups.given()) {
            if (replace != null) {
                throw wrongUsage(
                        "--replace would remove what only some groups have set. Use --apply with --all-groups, or --replace with --group.");
            }
            try (EachGroup all = allGroups.open(this, clusterName(name.given()))) {
                editAll(all);
            }
        } else {
            try (ClusterAccess cluster = open(clusterName(name.given()), ownGroup())) {
                editOne(cluster);
            }
        }
        return DONE;
    }

    /**
     * Begins again after a concurrent write, which may be an agent's. It doesn't if the user has
     * confirmed the earlier difference, or if it would replace that write.
     */
    private void editOne(ClusterAccess cluster) {
        UnaryOperator<Map<String, @Nullable Object>> change =
                usesEditor() ? values -> edited(cluster.name(), "", values) : changeOfOptions();
        int allowed = force && !usesEditor() && replace == null ? TRIES : 1;
        for (int tries = 1; !tryEdit(cluster, change); tries++) {
            if (tries == allowed) {
                throw ConfigEdit.concurrentChange();
            }
            printUnlessQuiet("The configuration has changed meanwhile. Trying again");
        }
    }

    /** False if another write came first. */
    private boolean tryEdit(
            ClusterAccess cluster, UnaryOperator<Map<String, @Nullable Object>> change) {
        DynamicConfig config = configOf(cluster);
        ConfigEdit edit =
                new ConfigEdit(
                        session(),
                        cluster,
                        config,
                        change.apply(ConfigTree.merge(config.values(), Map.of())));
        if (edit.changesNothing()) {
            printUnlessQuiet("Not changed");
            return true;
        }
        edit.refuseUnstorable();
        show(edit::difference);
        edit.warnings().forEach(warning -> console().printError("Warning: " + warning));
        edit.refuseMistakenRemote();
        if (confirmed("Apply these changes?")) {
            if (!edit.write()) {
                return false;
            }
            print("Configuration changed");
        }
        return true;
    }

    private void editAll(EachGroup all) {
        GroupEdits edits = GroupEdits.of(all, changeForAll(all));
        if (edits.changedGroups().isEmpty()) {
            printUnlessQuiet("Not changed");
            return;
        }
        show(edits::difference);
        edits.check();
        if (confirmed("Apply these changes to " + EachGroup.names(edits.changedGroups()) + "?")) {
            edits.write();
        }
    }

    /**
     * The editor shows the group that is written last. So after a failure, the same edit can be
     * made again.
     */
    private UnaryOperator<Map<String, @Nullable Object>> changeForAll(EachGroup all) {
        if (!usesEditor()) {
            return changeOfOptions();
        }
        all.check(EditConfigCommand::configOf);
        ClusterAccess shown = all.groups().getLast();
        DynamicConfig config = configOf(shown);
        String hint =
                "# This is group %d. Each value that you change here is changed in all groups.\n"
                        .formatted(EachGroup.number(shown));
        return new ConfigChange(config.values(), edited(shown.name(), hint, config.values()))
                ::applyTo;
    }

    static DynamicConfig configOf(ClusterAccess cluster) {
        return cluster.read()
                .config()
                .orElseThrow(() ->
                        new CtlException(
                                "The config key does not exist in the cluster " + cluster.name()));
    }

    private void printUnlessQuiet(String line) {
        if (!quiet) {
            print(line);
        }
    }

    private void show(Supplier<List<String>> difference) {
        if (!quiet) {
            new DiffView(session()).show(difference.get());
        }
    }

    private boolean confirmed(String question) {
        if (!force && (STANDARD_INPUT.equals(apply) || STANDARD_INPUT.equals(replace))) {
            print("Use --force option to apply changes");
            return false;
        }
        return force || console().confirm(question);
    }

    private boolean usesEditor() {
        return replace == null && apply == null && set.isEmpty() && parameters.isEmpty();
    }

    private Map<String, @Nullable Object> edited(
            String clusterName, String hint, Map<String, ? extends @Nullable Object> values) {
        String text = new Editor(session()).edit(clusterName, hint + OperatorYaml.block(values));
        return OperatorYaml.parseMapping(text, "the edited configuration");
    }

    /** Reads the files at once, because standard input can be read only once. */
    private UnaryOperator<Map<String, @Nullable Object>> changeOfOptions() {
        Map<String, @Nullable Object> replacement =
                replace == null ? new LinkedHashMap<>() : mappingIn("--replace", replace);
        replacement.values().removeIf(Objects::isNull);
        Map<String, @Nullable Object> patch =
                apply == null ? new LinkedHashMap<>() : mappingIn("--apply", apply);
        return before ->
                withSettings(ConfigTree.merge(replace == null ? before : replacement, patch));
    }

    private Map<String, @Nullable Object> withSettings(Map<String, @Nullable Object> before) {
        Map<String, @Nullable Object> after = before;
        List<String> settings = new ArrayList<>(set);
        parameters.forEach(parameter -> settings.add("postgresql.parameters." + parameter));
        for (String setting : settings) {
            int equals = setting.indexOf('=');
            if (equals < 0) {
                throw new CtlException("Invalid parameter setting " + setting);
            }
            String path = setting.substring(0, equals).strip();
            String value = setting.substring(equals + 1);
            after = ConfigTree.set(after, path, OperatorYaml.parse(value, "the value of " + path));
        }
        return after;
    }

    private Map<String, @Nullable Object> mappingIn(String option, String file) {
        // one more character lets the parser see that the file is too large
        String text = readFile(option, file, YamlReader.MAX_DYNAMIC_CHARACTERS + 1);
        return OperatorYaml.parseMapping(text, file);
    }
}
