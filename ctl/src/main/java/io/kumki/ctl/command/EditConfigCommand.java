package io.kumki.ctl.command;

import io.kumki.config.YamlReader;
import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.UnifiedDiff;
import io.kumki.ctl.output.YamlText;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.DynamicKeys;
import io.kumki.dcs.cluster.SettingsCheck;
import io.kumki.dcs.cluster.StandbySection;
import io.kumki.dcs.json.ConfigSize;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Changes the dynamic configuration, after showing what changes. */
@Command(name = "edit-config", description = "Change the dynamic configuration.")
final class EditConfigCommand extends ClusterCommand {

    @Parameters(
            arity = "0..1",
            paramLabel = "CLUSTER_NAME",
            description = "default: the configured cluster")
    private @Nullable String name;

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

    @Override
    public Integer call() {
        String clusterName = clusterName(name);
        try (ClusterAccess cluster = open(clusterName, ownGroup())) {
            DynamicConfig config =
                    cluster.read()
                            .config()
                            .orElseThrow(() ->
                                    new CtlException(
                                            "The config key does not exist in the cluster "
                                                    + clusterName));
            edit(cluster, config);
            return DONE;
        }
    }

    private void edit(ClusterAccess cluster, DynamicConfig config) {
        Map<String, @Nullable Object> changed = changed(cluster.name(), config.values());
        if (ConfigTree.same(config.values(), changed)) {
            if (!quiet) {
                print("Not changed");
            }
            return;
        }
        sizeProblem(changed)
                .ifPresent(problem -> {
                    throw new CtlException(
                            "Nothing was changed: the configuration would be too large: "
                                    + problem);
                });
        if (!quiet) {
            new DiffView(session())
                    .show(
                            UnifiedDiff.lines(
                                    YamlText.block(config.values()), YamlText.block(changed)));
        }
        // Warn before asking. Like patronictl, still write the values if the operator confirms.
        SettingsCheck.findings(changed)
                .forEach(finding -> console().printError("Warning: " + finding));
        List<String> unknownBefore = DynamicKeys.unknown(config.values());
        DynamicKeys.unknown(changed).stream()
                .filter(finding -> !unknownBefore.contains(finding))
                .forEach(finding -> console().printError("Warning: " + finding));
        LocalOverrides.of(session(), cluster, config.values(), changed)
                .forEach(finding -> console().printError("Warning: " + finding));
        refuseMistakenRemote(config.values(), changed);
        boolean inputUsedUp = STANDARD_INPUT.equals(apply) || STANDARD_INPUT.equals(replace);
        if (inputUsedUp && !force) {
            print("Use --force option to apply changes");
            return;
        }
        if (!force && !console().confirm("Apply these changes?")) {
            return;
        }
        if (movesRemote(config.values(), changed)) {
            writeThroughLeader(cluster, changed, config.modRevision());
        } else {
            write(cluster, changed, config.modRevision());
        }
    }

    private static Optional<String> sizeProblem(Map<String, @Nullable Object> changed) {
        try {
            return ConfigSize.problem(changed);
        } catch (IllegalArgumentException e) {
            throw new CtlException(
                    "Nothing was changed: " + e.getMessage() + ": correct the value", e);
        }
    }

    private static boolean movesRemote(
            Map<String, ? extends @Nullable Object> before,
            Map<String, ? extends @Nullable Object> after) {
        Optional<String> remote = remote(after);
        return remote.isPresent() && !remote.equals(remote(before));
    }

    private static Optional<String> remote(Map<String, ? extends @Nullable Object> config) {
        return ClusterSettings.of(config)
                .standbyCluster()
                .flatMap(ClusterSettings.StandbyCluster::address);
    }

    /**
     * The leader compares its data with the remote's first. Without a leader no primary would stop.
     */
    private void writeThroughLeader(
            ClusterAccess cluster, Map<String, @Nullable Object> values, long revision) {
        ClusterView now = cluster.read();
        if (now.leaderMember().isEmpty()) {
            write(cluster, values, revision);
            return;
        }
        if (now.config().filter(config -> config.modRevision() == revision).isEmpty()) {
            throw new CtlException("Config modification aborted due to concurrent changes");
        }
        try {
            ApiAnswer answer =
                    session()
                            .api()
                            .send(
                                    now.leaderMember().get(),
                                    "PUT",
                                    "config",
                                    values,
                                    MemberApi.QUICK);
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
        print("Configuration changed");
    }

    /** Patroni would ignore such a section and promote the site. */
    private static void refuseMistakenRemote(
            Map<String, ? extends @Nullable Object> before,
            Map<String, ? extends @Nullable Object> after) {
        boolean same =
                Objects.equals(before.get(StandbySection.KEY), after.get(StandbySection.KEY));
        if (!same && StandbySection.mistake(after).isPresent()) {
            throw new CtlException(
                    "Nothing was changed: correct standby_cluster, or remove it to let the cluster take"
                            + " writes");
        }
    }

    @SuppressWarnings("NullAway") // JSON has nulls; the port's type says so in words only
    private void write(ClusterAccess cluster, Map<String, @Nullable Object> values, long revision) {
        WriteOutcome outcome =
                cluster.write(
                        cluster.store()
                                .putConfig(new LinkedHashMap<>(values), OptionalLong.of(revision)));
        if (outcome instanceof WriteOutcome.Rejected rejected && rejected.byEtcd()) {
            throw new CtlException("Nothing was changed: " + rejected.reason());
        }
        if (!outcome.applied()) {
            throw new CtlException("Config modification aborted due to concurrent changes");
        }
        print("Configuration changed");
    }

    private Map<String, @Nullable Object> changed(
            String clusterName, Map<String, ? extends @Nullable Object> before) {
        if (replace == null && apply == null && set.isEmpty() && parameters.isEmpty()) {
            String edited = new Editor(session()).edit(clusterName, YamlText.block(before));
            return YamlText.parseMapping(edited, "the edited configuration");
        }
        Map<String, @Nullable Object> after = ConfigTree.merge(before, Map.of());
        if (replace != null) {
            after = mappingIn("--replace", replace);
            after.values().removeIf(Objects::isNull);
        }
        if (apply != null) {
            after = ConfigTree.merge(after, mappingIn("--apply", apply));
        }
        List<String> settings = new ArrayList<>(set);
        parameters.forEach(parameter -> settings.add("postgresql.parameters." + parameter));
        for (String setting : settings) {
            int equals = setting.indexOf('=');
            if (equals < 0) {
                throw new CtlException("Invalid parameter setting " + setting);
            }
            String value = setting.substring(equals + 1);
            after =
                    ConfigTree.set(
                            after,
                            setting.substring(0, equals).strip(),
                            YamlText.parse(value, "the value of " + setting));
        }
        return after;
    }

    private Map<String, @Nullable Object> mappingIn(String option, String file) {
        String text = readFile(option, file);
        if (text.length() > YamlReader.MAX_CHARACTERS) {
            throw new CtlException(
                    String.format(
                            Locale.ROOT,
                            "Nothing was changed: %s is too large. A configuration may have at most %,d bytes",
                            file,
                            ConfigSize.MAX_BYTES));
        }
        return YamlText.parseMapping(text, file);
    }
}
