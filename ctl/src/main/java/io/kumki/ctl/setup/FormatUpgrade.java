package io.kumki.ctl.setup;

import io.kumki.config.Section;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Defaults.Choice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The one migration of what Kumki 0.4.0 to 0.7.0 wrote (ADR 31). Whatever clients use becomes an
 * explicit value: addresses, time limits and poolers.
 *
 * <p>{@link #upgraded} converts any {@code cluster.yml} in memory, also that of a bundle or a
 * machine. An instance converts the operator's directory, whose other files show more.
 */
record FormatUpgrade(Path directory) {

    private static final String EDITION = "edition";
    private static final String FAST_FAILOVER = "fast_failover";
    private static final String OVERRIDES = "overrides";
    private static final String STORAGE_VALUES = "storage_values";
    private static final String HAPROXY = "clients/haproxy.cfg";
    private static final String STRINGS = "clients/connections.env";
    private static final String STORAGE = "secrets/" + StorageOptions.FILE;

    private static final List<Choice> LIMITS =
            List.of(
                    Choice.POOLER_URL,
                    Choice.POOLER_JDBC_URL,
                    Choice.DIRECT_URL,
                    Choice.DIRECT_JDBC_URL);

    /** Nothing can depend on these limits of 0.4, because the standard ones only add keepalives. */
    private static final TimeLimits ONLY_TO_CONNECT =
            new TimeLimits("connect_timeout=3", "connectTimeout=3");

    private static final Pattern VARIABLE =
            Pattern.compile("(?m)^((?:POOLER|DIRECT)(?:_JDBC)?_URL)='[^?']*\\?([^']*)'");

    /** The release whose defaults a description had. */
    private enum Origin {
        V0_4,
        V0_5,
        V0_6
    }

    /** Returns the tree of {@code text} in today's format. */
    static @Nullable Object upgraded(@Nullable Object tree, String text) {
        Section old = Section.of(tree);
        if (!(tree instanceof Map) || isCurrent(old)) {
            return tree;
        }
        Origin origin = origin(old, text);
        Map<String, @Nullable Object> overrides = new LinkedHashMap<>();
        if (origin != Origin.V0_6) {
            overrides.put(Choice.direct_address.name(), Defaults.ALL_ADDRESSES);
        }
        if (origin == Origin.V0_5) {
            LIMITS.forEach(string -> overrides.put(string.name(), string.of(TimeLimits.SHORT)));
        }
        overrides.putAll(old.section(OVERRIDES).values());
        overrides.remove(STORAGE_VALUES);

        Map<String, @Nullable Object> values = new LinkedHashMap<>(old.values());
        values.remove(EDITION);
        // "false" only says that init ran without an option
        values.remove(FAST_FAILOVER);
        if (!old.has(OVERRIDES) || old.get(OVERRIDES) instanceof Map) {
            values.put(OVERRIDES, overrides);
        }
        values.put("pooler", Pooling.WHERE_POSSIBLE.toString());
        values.put("format", DescriptionFile.FORMAT);
        return values;
    }

    /** A file that has only lost its {@code format} mustn't pass for one of 0.4. */
    private static boolean isCurrent(Section file) {
        return file.has("format") || (file.has("pooler") && !file.has(EDITION));
    }

    private static Origin origin(Section old, String text) {
        if (!old.has(EDITION) && text.contains("# The cluster's defaults.")) {
            throw new CtlException("the key edition is missing. Put its line back");
        }
        String edition = old.has(EDITION) ? String.valueOf(old.get(EDITION)) : "0.4";
        return switch (edition) {
            case "0.4", "1" -> Origin.V0_4;
            case "0.5" -> Origin.V0_5;
            case "0.6" -> Origin.V0_6;
            // only comments tell 0.5 from 0.6
            case "2" ->
                    text.contains("edition: 2 # 0.5")
                                    || text.contains("# You may edit the next four.")
                            ? Origin.V0_5
                            : Origin.V0_6;
            default ->
                    throw new CtlException(
                            "edition is %s, but must be 0.4, 0.5 or 0.6"
                                    .formatted(Syntax.shown(edition)));
        };
    }

    /** Only 0.7.0 has recorded its values. Before it, the other files had the last word. */
    private static boolean hasRecord(Section old) {
        return String.valueOf(old.get(EDITION)).startsWith("0.");
    }

    /** The directory's description, in today's format. */
    Description description() {
        Description cluster = DescriptionFile.parse(Disk.read(file()), file().toString());
        Section old = stored();
        if (isCurrent(old)) {
            return cluster;
        }
        Map<Choice, String> found = new EnumMap<>(Choice.class);
        if (!hasRecord(old)) {
            found.putAll(timeLimits());
            if (origin(old, Disk.read(file())) == Origin.V0_4) {
                LIMITS.forEach(string -> found.remove(string, string.of(ONLY_TO_CONNECT)));
            }
            if (cluster.clients().haproxy().isEmpty()) {
                address(5000).ifPresent(address -> found.put(Choice.direct_address, address));
                address(5002).ifPresent(address -> found.put(Choice.pooler_address, address));
            }
        }
        return cluster.with(cluster.options().defaults().with(found));
    }

    /** The text of the directory's storage file, in today's format. */
    String storage() {
        Path file = directory.resolve(STORAGE);
        String text = Disk.read(file);
        return hasLiteralStorage(text) ? StorageOptions.keptLiteral(text, file.toString()) : text;
    }

    private boolean hasLiteralStorage(String text) {
        Section old = stored();
        if (isCurrent(old)) {
            return false;
        }
        Object recorded = old.section(OVERRIDES).get(STORAGE_VALUES);
        // without a record, "kumkictl storage change" wrote that line, and quotes where needed
        return recorded != null
                ? recorded.equals("literal")
                : origin(old, Disk.read(file())) == Origin.V0_4
                        && (hasRecord(old) || !text.contains(StorageOptions.CHANGED));
    }

    /** Converts the directory, unless it has today's format. An interrupted run can be repeated. */
    void write() throws IOException {
        if (isCurrent(stored())) {
            return;
        }
        String description = DescriptionFile.text(description());
        if (!text(STORAGE).isEmpty() && !storage().equals(text(STORAGE))) {
            Disk.write(directory.resolve(STORAGE), storage(), Disk.Access.PRIVATE);
        }
        Disk.write(file(), description, Disk.Access.PUBLIC);
    }

    /** Sentences about what {@link #write} would record. Empty if it would write nothing. */
    List<String> report() {
        Section old = stored();
        if (isCurrent(old)) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        lines.add(
                "Converted %s to format %d. Upgrade Kumki on each machine before you install its bundle. These values keep what clients use:"
                        .formatted(file(), DescriptionFile.FORMAT));
        lines.add("  pooler: " + Pooling.WHERE_POSSIBLE);
        description()
                .options()
                .defaults()
                .overrides()
                .forEach((choice, value) -> lines.add("  overrides." + choice + ": " + value));
        if (!hasRecord(old) && (text(HAPROXY).isEmpty() || text(STRINGS).isEmpty())) {
            lines.add(
                    "Files in clients were missing, so these values are a guess. Compare the new files with those in use.");
        }
        if (String.valueOf(old.get(FAST_FAILOVER)).equals("false")) {
            lines.add(
                    "The running cluster may still have fast_failover: false from kumkictl init. For the default, run kumkictl edit-config -s fast_failover=null");
        }
        return List.copyOf(lines);
    }

    private Map<Choice, String> timeLimits() {
        Map<Choice, String> limits = new EnumMap<>(Choice.class);
        VARIABLE.matcher(text(STRINGS))
                .results()
                .forEach(variable ->
                        limits.put(
                                Choice.valueOf(variable.group(1)),
                                Stream.of(variable.group(2).split("&", -1))
                                        .filter(option ->
                                                option.matches(
                                                        "(?i)\\w*(timeout|keepalive)\\w*=\\w+"))
                                        .collect(Collectors.joining("&"))));
        limits.values().removeIf(String::isEmpty);
        return limits;
    }

    private Optional<String> address(int port) {
        return Pattern.compile("(?m)^\\s*bind\\s+(\\p{Graph}*):" + port + "\\b")
                .matcher(text(HAPROXY))
                .results()
                .findFirst()
                .map(bind -> bind.group(1).isEmpty() ? Defaults.ALL_ADDRESSES : bind.group(1));
    }

    private Section stored() {
        return YamlFields.readTree(Disk.read(file()), file().toString(), Section::of);
    }

    private Path file() {
        return directory.resolve(DescriptionFile.NAME);
    }

    private String text(String name) {
        return Files.exists(directory.resolve(name)) ? Disk.read(directory.resolve(name)) : "";
    }
}
