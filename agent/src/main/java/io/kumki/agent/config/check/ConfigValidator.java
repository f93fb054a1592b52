package io.kumki.agent.config.check;

import io.kumki.config.Problem;
import io.kumki.config.Section;
import io.kumki.config.schema.NodeKey;
import io.kumki.config.schema.Secrets;
import io.kumki.config.schema.Setting;
import io.kumki.config.schema.Setting.Need;
import io.kumki.config.schema.Settings;
import io.kumki.dcs.json.ConfigSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds everything that keeps a node from running with a local configuration. It reads the tree
 * alone: whether ports are free and directories exist is asked by {@link StrictValidator}, or shows
 * where they are used.
 */
public final class ConfigValidator {

    static final String ETCD_V2_ADVICE =
            "etcd's API v2 (section etcd) is not supported. Keys of v2 are invisible to v3, so a"
                    + " member that changes alone finds no cluster. Move the whole cluster first,"
                    + " while it still runs Patroni and is in maintenance mode: rename the section"
                    + " etcd to etcd3 on all members, as docs/start/migrate.md describes";

    static final List<String> OTHER_STORES =
            List.of("consul", "exhibitor", "kubernetes", "raft", "zookeeper");

    private ConfigValidator() {}

    /** All problems, in the order of the reference of keys. */
    public static List<Problem> problems(Map<String, ?> tree) {
        List<Problem> problems = new ArrayList<>();
        for (Setting key : Settings.ALL) {
            if (key.path().equals("etcd3")) {
                checkStore(tree, problems);
            }
            check(tree, key, problems);
        }
        problems.addAll(FromBackupChecks.problems(tree));
        bootstrapSize(tree)
                .ifPresent(problem -> problems.add(new Problem("bootstrap.dcs", "", problem)));
        return problems;
    }

    private static Optional<String> bootstrapSize(Map<String, ?> tree) {
        try {
            return ConfigSize.problem(Section.of(Section.at(tree, "bootstrap.dcs")).values())
                    .map(limit -> "is too large: " + limit);
        } catch (IllegalArgumentException e) {
            return Optional.of("can't be stored as JSON: " + e.getMessage());
        }
    }

    private static void check(Map<String, ?> tree, Setting key, List<Problem> problems) {
        @Nullable Object value = Section.at(tree, key.path());
        if (value == null) {
            if (key.need() == Need.ALWAYS && isSection(tree, key.parent())) {
                problems.add(
                        new Problem(
                                key.path(), "", "is missing; add it, such as " + key.example()));
            } else if (key.equals(NodeKey.SITE.setting()) && tree.containsKey(key.path())) {
                // a template with an unset variable must not leave a member without its site
                problems.add(
                        new Problem(
                                key.path(),
                                "",
                                "has no value; name the member's zone or data centre, or remove the key"));
            }
        } else if (!key.form().usable().test(value)) {
            problems.add(
                    new Problem(
                            key.path(),
                            Secrets.shown(key.path(), value),
                            "must be " + key.form().expected()));
        }
    }

    static boolean isSection(Map<String, ?> tree, String path) {
        return path.isEmpty() || Section.at(tree, path) instanceof Map;
    }

    private static void checkStore(Map<String, ?> tree, List<Problem> problems) {
        @Nullable Object etcd3 = tree.get("etcd3");
        if (etcd3 == null) {
            problems.add(new Problem("etcd3", "", missingStore(tree)));
        } else if (etcd3 instanceof Map) {
            problems.addAll(EtcdSectionChecks.problems(Section.of(etcd3)));
        }
    }

    private static String missingStore(Map<String, ?> tree) {
        if (tree.containsKey("etcd")) {
            return "is missing, and " + ETCD_V2_ADVICE;
        }
        return OTHER_STORES.stream()
                .filter(tree::containsKey)
                .findFirst()
                .map(store ->
                        "is missing, and a store in "
                                + store
                                + " is not supported; add an etcd3 section, such as"
                                + " etcd3: {hosts: ['10.0.0.1:2379']}")
                .orElse("is missing; add it, such as etcd3: {hosts: ['10.0.0.1:2379']}");
    }
}
