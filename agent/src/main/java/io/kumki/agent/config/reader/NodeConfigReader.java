package io.kumki.agent.config.reader;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.LeaseGuardMode;
import io.kumki.agent.config.LogSettings;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.WatchdogSettings;
import io.kumki.agent.config.check.ConfigValidator;
import io.kumki.agent.config.check.MisleadingPath;
import io.kumki.agent.config.check.TagChecks;
import io.kumki.agent.config.source.ImageDefaults;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.agent.config.source.OldLayouts;
import io.kumki.config.EtcdSettings;
import io.kumki.config.InvalidConfigException;
import io.kumki.config.Problem;
import io.kumki.config.Section;
import io.kumki.config.schema.BootstrapKey;
import io.kumki.config.schema.CitusKey;
import io.kumki.config.schema.CtlKey;
import io.kumki.config.schema.EtcdKey;
import io.kumki.config.schema.Key;
import io.kumki.config.schema.KnownKeys;
import io.kumki.config.schema.LogKey;
import io.kumki.config.schema.NodeKey;
import io.kumki.config.schema.PostgresKey;
import io.kumki.config.schema.RestKey;
import io.kumki.config.schema.TagKey;
import io.kumki.config.schema.WatchdogKey;
import io.kumki.dcs.cluster.DynamicKeys;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.json.TagSize;
import io.kumki.restapi.RestConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Turns the tree of a local configuration into a {@link NodeConfig}, or says all that is wrong. */
public final class NodeConfigReader {

    /** What was read, and what an operator should know about it, one sentence each. */
    public record Reading(NodeConfig config, List<String> warnings) {
        public Reading {
            warnings = List.copyOf(warnings);
        }
    }

    private final Map<String, @Nullable Object> tree;
    private final Section root;
    private final List<String> warnings;

    private NodeConfigReader(Map<String, @Nullable Object> tree, List<String> warnings) {
        this.tree = tree;
        this.root = Section.of(tree);
        this.warnings = new ArrayList<>(warnings);
    }

    /**
     * @throws InvalidConfigException with everything that keeps a node from running with it
     */
    public static Reading read(LocalConfig local) throws InvalidConfigException {
        Map<String, @Nullable Object> tree = OldLayouts.renewed(local.tree());
        List<Problem> problems = new ArrayList<>(local.problems());
        problems.addAll(ImageDefaults.adapt(ConfigValidator.problems(tree), local));
        problems.addAll(RestReader.problems(Section.of(tree)));
        if (!problems.isEmpty()) {
            throw new InvalidConfigException(local.source(), problems);
        }
        List<String> warnings = new ArrayList<>(local.warnings());
        local.mistakes().forEach(mistake -> warnings.add(mistake.sentence()));
        NodeConfigReader reader = new NodeConfigReader(tree, warnings);
        NodeConfig config = reader.config(local.image());
        MisleadingPath.of(config)
                .ifPresent(finding ->
                        reader.warnings.add(
                                finding
                                        + ". It works only for a cluster that already has this name"));
        MisleadingPath.ofMember(config)
                .map(finding -> finding + ". It works only for a member that already exists")
                .ifPresent(reader.warnings::add);
        return new Reading(config, reader.warnings);
    }

    /**
     * The keys that are ignored, each with the known key that may be meant.
     *
     * @throws InvalidConfigException as {@link #read} does
     */
    public static List<String> unknownKeys(LocalConfig local) throws InvalidConfigException {
        read(local);
        return unknownKeys(OldLayouts.renewed(local.tree()));
    }

    private static List<String> unknownKeys(Map<String, @Nullable Object> tree) {
        return KnownKeys.unknown(tree).stream().map(NodeConfigReader::withMeaning).toList();
    }

    private NodeConfig config(Optional<ImageSetup> image) {
        List<String> unknown = unknownKeys(tree);
        if (!unknown.isEmpty()) {
            warnings.add(
                    "unknown keys are ignored: "
                            + String.join(", ", unknown)
                            + "; check their spelling and place");
        }
        for (String store :
                List.of("consul", "etcd", "exhibitor", "kubernetes", "raft", "zookeeper")) {
            if (tree.containsKey(store)) {
                warnings.add(
                        "the section " + store + " is ignored: Kumki uses only the section etcd3");
            }
        }
        warnings.addAll(DynamicKeys.unsupported(tree));
        DynamicKeys.unsupported(BootstrapKey.SECTION.section(root).section("dcs").values())
                .forEach(warning -> warnings.add("bootstrap.dcs." + warning));
        Section postgresql = PostgresKey.SECTION.section(root);
        Section restapi = RestKey.SECTION.section(root);
        RestConfig rest =
                RestReader.rest(restapi, poolSize(RestKey.THREAD_POOL_SIZE, restapi), warnings);
        return new NodeConfig(
                NodeKey.SCOPE.text(root).orElse(""),
                NodeKey.NAMESPACE.textOrDefault(root).replaceAll("^/+|/+$", ""),
                NodeKey.NAME.text(root).orElse(""),
                NodeKey.COPY_OF.text(root),
                NodeKey.SITE.text(root).flatMap(Site::parse),
                log(LogKey.SECTION.section(root)),
                rest,
                RestReader.ctl(CtlKey.SECTION.section(root), rest),
                EtcdSettings.of(EtcdKey.SECTION.section(root).values()),
                BootstrapReader.read(root, warnings),
                tags(TagKey.SECTION.section(root)),
                watchdog(WatchdogKey.SECTION.section(root)),
                leaseGuard(),
                citus(CitusKey.SECTION.section(root)),
                poolSize(NodeKey.THREAD_POOL_SIZE, root),
                postgresql.values(),
                image,
                PoolerReader.of(root, warnings),
                SliceReader.of(root),
                BackupReader.of(root),
                BackupReader.declined(root),
                DumpReader.of(root));
    }

    private static String withMeaning(String unknown) {
        return unknown + KnownKeys.meant(unknown).map(key -> " (" + key + "?)").orElse("");
    }

    private int poolSize(Key key, Section section) {
        int least = key.defaultInteger();
        int size = key.integerOrDefault(section);
        if (key.isSet(section) && (size < least || key.integer(section).isEmpty())) {
            warnings.add(
                    "%s = %s: must be an integer of at least %s; %s is used"
                            .formatted(key.setting().path(), key.get(section), least, least));
            return least;
        }
        return size;
    }

    private LogSettings log(Section section) {
        for (Key unused :
                List.of(
                        LogKey.FORMAT,
                        LogKey.DATEFORMAT,
                        LogKey.MAX_QUEUE_SIZE,
                        LogKey.TRACEBACK_LEVEL,
                        LogKey.DEDUPLICATE_HEARTBEAT_LOGS)) {
            if (unused.isSet(section)) {
                warnings.add(
                        unused.setting().path() + " is ignored: Kumki doesn't use this setting");
            }
        }
        List<Object> format =
                switch (LogKey.FORMAT.get(section)) {
                    case String text -> List.of(text);
                    case List<?> list ->
                            list.stream()
                                    .filter(item -> item instanceof String || item instanceof Map)
                                    .<Object>map(item -> item)
                                    .toList();
                    case null, default -> List.of();
                };
        return new LogSettings(
                LogKey.TYPE.textOrDefault(section).equalsIgnoreCase("json"),
                LogKey.LEVEL.textOrDefault(section).toUpperCase(Locale.ROOT),
                LogKey.TRACEBACK_LEVEL.textOrDefault(section).equalsIgnoreCase("DEBUG"),
                format,
                LogKey.DATEFORMAT.text(section),
                LogKey.STATIC_FIELDS.section(section).values(),
                LogKey.MAX_QUEUE_SIZE.integerOrDefault(section),
                LogKey.DIR.path(section).map(dir -> logFile(dir, section)),
                LogKey.LOGGERS.textMap(section),
                LenientValues.truth(LogKey.DEDUPLICATE_HEARTBEAT_LOGS.get(section)));
    }

    private static LogSettings.File logFile(Path dir, Section section) {
        return new LogSettings.File(
                dir,
                LogKey.MODE.isSet(section)
                        ? OptionalInt.of((int) LogKey.MODE.integer(section).orElseThrow())
                        : OptionalInt.empty(),
                LogKey.FILE_NUM.integerOrDefault(section),
                LogKey.FILE_SIZE.integer(section).orElse(LogKey.FILE_SIZE.defaultInteger()));
    }

    /** The tags to publish. Known flags that are false are omitted. */
    private Tags tags(Section section) {
        Map<String, Object> published = new LinkedHashMap<>();
        section.values()
                .forEach((name, value) -> {
                    boolean speaks =
                            switch (name) {
                                case "clonefrom", "noloadbalance" -> LenientValues.truth(value);
                                case "nostream" -> LenientValues.bool(value).orElse(false);
                                case "nofailover" ->
                                        LenientValues.truth(value)
                                                || value != null
                                                        && TagKey.FAILOVER_PRIORITY.isSet(section);
                                case "nosync" ->
                                        LenientValues.truth(value)
                                                || value != null
                                                        && TagKey.SYNC_PRIORITY.isSet(section);
                                default -> true;
                            };
                    if (speaks && value != null) {
                        published.put(name, value);
                    }
                });
        warnOfConflict(section, "nofailover", "failover_priority");
        warnOfConflict(section, "nosync", "sync_priority");
        warnings.addAll(TagChecks.warnings(section));
        TagSize.problem(published)
                .ifPresent(problem -> {
                    warnings.add("custom tags are ignored: " + problem + "; remove some");
                    published.keySet().retainAll(TagSize.BUILT_IN);
                });
        return Tags.of(published);
    }

    private void warnOfConflict(Section tags, String flag, String priority) {
        if (tags.has(flag) && tags.integer(priority).isPresent()) {
            boolean excluded = tags.integer(priority).getAsLong() <= 0;
            if (excluded != LenientValues.truth(tags.get(flag))) {
                String shown = flag + ": " + tags.get(flag);
                warnings.add(
                        "Conflicting configuration between "
                                + shown
                                + " and "
                                + priority
                                + ": "
                                + tags.get(priority)
                                + ". Defaulting to "
                                + shown);
            }
        }
    }

    private WatchdogSettings watchdog(Section section) {
        String mode = WatchdogKey.MODE.textOrDefault(section).toLowerCase(Locale.ROOT);
        WatchdogSettings.Mode known =
                switch (mode) {
                    case "off", "false", "disable", "disabled" -> WatchdogSettings.Mode.OFF;
                    case "automatic", "auto" -> WatchdogSettings.Mode.AUTOMATIC;
                    case "required", "require" -> WatchdogSettings.Mode.REQUIRED;
                    default -> {
                        warnings.add(
                                "watchdog.mode = "
                                        + mode
                                        + ": must be off, automatic or required; off is used");
                        yield WatchdogSettings.Mode.OFF;
                    }
                };
        return new WatchdogSettings(
                known,
                Path.of(WatchdogKey.DEVICE.textOrDefault(section)),
                WatchdogKey.SAFETY_MARGIN.integerOrDefault(section),
                WatchdogKey.DRIVER.textOrDefault(section));
    }

    private LeaseGuardMode leaseGuard() {
        return switch (WatchdogKey.LEASE_GUARD.textOrDefault(root).toLowerCase(Locale.ROOT)) {
            case "off" -> LeaseGuardMode.OFF;
            case "required" -> LeaseGuardMode.REQUIRED;
            default -> LeaseGuardMode.AUTOMATIC;
        };
    }

    private static Optional<CitusSettings> citus(Section section) {
        return CitusKey.GROUP.integer(section).isPresent()
                        && CitusKey.DATABASE.get(section) instanceof String
                ? CitusKey.DATABASE
                        .text(section)
                        .map(database ->
                                new CitusSettings(
                                        (int) CitusKey.GROUP.integer(section).orElseThrow(),
                                        database))
                : Optional.empty();
    }
}
