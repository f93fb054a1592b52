package io.kumki.agent.config.check;

import io.kumki.agent.config.source.ImageDefaults;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.agent.config.source.OldLayouts;
import io.kumki.config.Problem;
import io.kumki.config.Section;
import io.kumki.config.schema.EtcdKey;
import io.kumki.config.schema.Form;
import io.kumki.config.schema.KnownKeys;
import io.kumki.config.schema.Secrets;
import io.kumki.config.schema.Setting;
import io.kumki.config.schema.Setting.Need;
import io.kumki.config.schema.Settings;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.RewindOptions;
import io.kumki.dcs.json.TagSize;
import java.io.File;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code --validate-config}: the strict check of a local configuration, with its surroundings. It
 * refuses more than a node does at start, loopback connect addresses among it: such a node runs,
 * but no other host reaches it. A key without meaning is a finding only if it looks misplaced or
 * misspelt, because deployment tools keep notes in these files.
 *
 * <p>Of the stores only {@code etcd3} is asked for; the line for a section {@code etcd} says what
 * to do.
 */
public final class StrictValidator {

    private static final Pattern BESIDE_PARAMETERS =
            Pattern.compile("(?:postgresql|bootstrap\\.dcs|bootstrap\\.dcs\\.postgresql)\\.(\\w+)");

    private final Map<String, ?> tree;
    private final AddressChecks addresses;
    private final DirectoryChecks directories;
    private final List<Problem> problems = new ArrayList<>();

    private StrictValidator(
            Map<String, ?> tree, boolean ignoreListenPort, MachineQueries surroundings) {
        this.tree = tree;
        this.addresses = new AddressChecks(surroundings, ignoreListenPort);
        this.directories = new DirectoryChecks(surroundings, Section.of(tree.get("postgresql")));
    }

    /**
     * All findings, in the order of the reference of keys; {@link Problem#line()} is the form to
     * print. Blocks: connects to addresses and runs {@code postgres --version}.
     *
     * @param ignoreListenPort ports of {@code listen} keys may be in use
     * @param searchPath the variable {@code PATH}
     */
    public static List<Problem> validate(
            LocalConfig local, boolean ignoreListenPort, String searchPath) {
        List<Problem> problems = new ArrayList<>(local.problems());
        problems.addAll(local.mistakes());
        MachineQueries machine = MachineQueries.real(searchPath);
        problems.addAll(validate(local.tree(), ignoreListenPort, machine));
        problems.addAll(ofStart(OldLayouts.renewed(local.tree()), problems, machine));
        return ImageDefaults.adapt(problems, local);
    }

    /** What the start refuses or ignores besides. */
    static List<Problem> ofStart(
            Map<String, ?> tree, List<Problem> found, MachineQueries surroundings) {
        DirectoryChecks programs =
                new DirectoryChecks(surroundings, Section.of(tree.get("postgresql")));
        Set<String> named = found.stream().map(Problem::path).collect(Collectors.toSet());
        List<Problem> more = new ArrayList<>();
        ConfigValidator.problems(tree).stream()
                .filter(problem -> !named.contains(problem.path()))
                .forEach(more::add);
        for (String unknown : KnownKeys.unknown(tree)) {
            KnownKeys.meant(unknown)
                    .or(() -> asParameter(unknown, programs))
                    .ifPresent(meant ->
                            more.add(
                                    new Problem(
                                            unknown,
                                            "",
                                            "has no meaning and is ignored; did you mean "
                                                    + meant
                                                    + "?")));
        }
        return more;
    }

    /** The right place of a server parameter that is written just outside {@code parameters}. */
    private static Optional<String> asParameter(String path, DirectoryChecks programs) {
        Matcher key = BESIDE_PARAMETERS.matcher(path);
        if (!key.matches() || !programs.isParameter(key.group(1))) {
            return Optional.empty();
        }
        String section = path.startsWith("bootstrap.") ? "bootstrap.dcs.postgresql" : "postgresql";
        return Optional.of(section + ".parameters." + key.group(1));
    }

    static List<Problem> validate(
            Map<String, ?> tree, boolean ignoreListenPort, MachineQueries surroundings) {
        StrictValidator validator = new StrictValidator(tree, ignoreListenPort, surroundings);
        Settings.ALL.forEach(validator::check);
        return List.copyOf(validator.problems);
    }

    private void check(Setting key) {
        if (key.path().equals("etcd3") && !(tree.get("etcd3") instanceof Map)) {
            storeMissing();
            return;
        }
        @Nullable Object value = Section.at(tree, key.path());
        if (value == null) {
            if (key.need() != Need.NO && ConfigValidator.isSection(tree, key.parent())) {
                add(key.path(), null, "is not defined.");
            }
            if (key.path().equals("postgresql.bin_dir") && tree.get("postgresql") instanceof Map) {
                directories.programs().forEach(reason -> failed(key.path(), "", reason));
            }
            return;
        }
        Optional<String> message = key.form().strict().apply(value);
        message.ifPresent(text -> add(key.path(), value, text));
        if (message.isEmpty()) {
            items(key, value);
            special(key.path(), value);
        }
    }

    private void items(Setting key, Object value) {
        if (key.form().strict().equals(Form.TEXTS.strict()) && value instanceof List<?> list) {
            for (int i = 0; i < list.size(); i++) {
                if (!(list.get(i) instanceof String)) {
                    add(key.path() + "." + i, list.get(i), "is not a string");
                }
            }
        }
    }

    private void special(String path, Object value) {
        switch (path) {
            case "restapi.listen" -> addAll(path, value, addresses.listen(text(value), false));
            case "postgresql.listen" -> addAll(path, value, addresses.listen(text(value), true));
            case "restapi.connect_address",
                    "postgresql.connect_address",
                    "postgresql.proxy_address" ->
                    addAll(path, value, AddressChecks.connect(text(value)));
            case "etcd3" -> etcdEndpoints(Section.of(value));
            case "etcd3.host" -> addAll(path, value, addresses.reach(value, etcdPort()));
            case "etcd3.hosts" -> etcdHosts(value);
            case "bootstrap.dcs.standby_cluster" -> standbyCluster(Section.of(value));
            case "postgresql.data_dir" ->
                    addAll(path, value, directories.dataDirectory(text(value)));
            case "postgresql.bin_name" -> programNames(Section.of(value));
            case "postgresql.bin_dir" -> addAll(path, value, directories.programs());
            case "restapi.certfile",
                    "restapi.keyfile",
                    "restapi.cafile",
                    "etcd3.cacert",
                    "etcd3.cert",
                    "etcd3.key" ->
                    readable(path, text(value));
            case "postgresql.rewind" -> addAll(path, value, RewindOptions.of(value).problems());
            case "tags" -> tags(Section.of(value));
            default -> {
                // no more to it than its form
            }
        }
    }

    private void readable(String path, String name) {
        File file = new File(name);
        if (!name.isEmpty() && !(file.isFile() && file.canRead())) {
            failed(path, name, "the file can't be read; correct its path or permissions");
        }
    }

    private void storeMissing() {
        if (tree.get("etcd3") != null) {
            add("etcd3", tree.get("etcd3"), "is not a dictionary");
        } else if (tree.get("etcd") != null) {
            add(
                    "etcd",
                    tree.get("etcd"),
                    "didn't pass validation: " + ConfigValidator.ETCD_V2_ADVICE);
        } else {
            ConfigValidator.OTHER_STORES.stream()
                    .filter(tree::containsKey)
                    .forEach(store ->
                            add(
                                    store,
                                    null,
                                    "is not supported as a store: use etcd, section etcd3"));
            add("etcd3", null, "is not defined.");
        }
    }

    private void etcdEndpoints(Section section) {
        List<String> ways = List.of("host", "hosts", "srv", "srv_suffix", "url", "proxy");
        if (ways.stream().noneMatch(section::has)) {
            ways.forEach(way -> add("etcd3." + way, null, "is not defined."));
        }
    }

    private void etcdHosts(Object value) {
        List<?> hosts =
                value instanceof String text
                        ? Arrays.stream(text.split(",", -1)).map(String::strip).toList()
                        : (List<?>) value;
        for (int i = 0; i < hosts.size(); i++) {
            addAll("etcd3.hosts." + i, hosts.get(i), addresses.reach(hosts.get(i), etcdPort()));
        }
    }

    private int etcdPort() {
        return EtcdKey.PORT.integerOrDefault(Section.of(tree.get("etcd3")));
    }

    private void standbyCluster(Section section) {
        String path = "bootstrap.dcs.standby_cluster.";
        List<String> ways = List.of("host", "port", "restore_command");
        if (ways.stream().noneMatch(section::has)) {
            ways.forEach(way -> add(path + way, null, "is not defined."));
        }
    }

    private void strictly(String path, @Nullable Object value, Form form) {
        if (value != null) {
            form.strict().apply(value).ifPresent(message -> add(path, value, message));
        }
    }

    private void programNames(Section names) {
        for (String program : DirectoryChecks.PROGRAMS) {
            if (names.get(program) instanceof String name) {
                addAll("postgresql.bin_name." + program, name, directories.programNamed(name));
            } else {
                strictly("postgresql.bin_name." + program, names.get(program), Form.TEXT);
            }
        }
    }

    private void tags(Section tags) {
        TagSize.problem(tags.values()).ifPresent(problem -> failed("tags", null, problem));
        for (List<String> pair :
                List.of(
                        List.of("nofailover", "failover_priority"),
                        List.of("nosync", "sync_priority"))) {
            boolean excluded = LenientValues.truth(tags.get(pair.getFirst()));
            if (pair.stream().allMatch(tags::has)
                    && excluded != (tags.integer(pair.getLast()).orElse(1) <= 0)) {
                add(
                        "tags",
                        tags.values(),
                        "Multiple of ('" + String.join("', '", pair) + "') provided");
            }
        }
    }

    private void addAll(String path, @Nullable Object value, List<String> reasons) {
        reasons.forEach(reason -> failed(path, value, reason));
    }

    private void failed(String path, @Nullable Object value, String reason) {
        add(path, value, "didn't pass validation: " + reason);
    }

    private void add(String path, @Nullable Object value, String message) {
        String shown = value == null ? "" : Secrets.shown(path, value);
        problems.add(new Problem(path, shown, message));
    }

    private static String text(Object value) {
        return value.toString();
    }
}
