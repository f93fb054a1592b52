package io.kumki.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code docs/settings.md} has a row for each key that the agent accepts. Allowed values and
 * defaults come from the code wherever it lists them; {@code -Dkumki.write-settings=true} writes
 * them into the page.
 */
class SettingsDocumentTest {

    private static final Path DOCS = Path.of("../docs");
    private static final Path PAGE = DOCS.resolve("settings.md");
    private static final String DYNAMIC = "bootstrap.dcs.";
    private static final Pattern ROW =
            Pattern.compile("(?m)^\\| `([\\w.]+)` \\|([^|\n]*)\\|([^|\n]*)\\| (.+) \\|$");
    private static final Pattern QUOTED_KEY = Pattern.compile("`([\\w.]+)`");

    /** Their defaults depend on other settings or on the user, so the page describes them. */
    private static final Pattern DERIVED =
            Pattern.compile(".*\\.(connect_address|config_dir|bin_dir|pgpass|parameters)");

    private static final String SMALLEST_NODE =
            """
            scope: shop
            name: pg-1
            restapi: {listen: '10.0.0.1:8008'}
            etcd3: {hosts: etcd}
            postgresql:
              listen: 10.0.0.1:5432
              data_dir: /var/lib/postgresql/shop
              authentication: {superuser: {username: a}, replication: {username: b}}
            """;

    @TempDir private Path directory;

    @Test
    void everyKeyIsListedAndEveryRowIsAKey() throws IOException {
        String page = Files.readString(PAGE);
        Set<String> listed = new TreeSet<>();
        for (String line : page.lines().filter(line -> line.startsWith("| `")).toList()) {
            String firstCell = line.substring(0, line.indexOf('|', 1));
            QUOTED_KEY.matcher(firstCell).results().forEach(key -> listed.add(key.group(1)));
        }

        assertThat(listed).as("the keys of %s", PAGE).containsExactlyInAnyOrderElementsOf(keys());
    }

    @Test
    void allowedValuesAndDefaultsAreThoseOfTheCode() throws Exception {
        String printed = ResultingConfig.print(load(SMALLEST_NODE));
        // Without the lines that the file has set, the defaults remain.
        String yaml = printed.replaceAll("(?m)^.*  # (?!default).*$", "");
        Map<String, ?> defaults = Section.of(YamlText.parse(yaml, "defaults")).values();

        String current =
                ROW.matcher(Files.readString(PAGE))
                        .replaceAll(row ->
                                Matcher.quoteReplacement(
                                        "| `%s` | %s | %s | %s |"
                                                .formatted(
                                                        row.group(1),
                                                        allowed(row.group(1))
                                                                .orElse(row.group(2).strip()),
                                                        defaultOf(row.group(1), defaults)
                                                                .orElse(row.group(3).strip()),
                                                        row.group(4))));

        if (Boolean.getBoolean("kumki.write-settings")) {
            Files.writeString(PAGE, current);
        }
        assertThat(PAGE).as("update it with -Dkumki.write-settings=true").hasContent(current);
    }

    /** {@code make package-check} starts a cluster with it. */
    @Test
    void theExampleOfTheInstallPageIsReadWithoutAWarning() throws Exception {
        assertThat(NodeConfigReader.read(load(Configs.ofInstallPage())).warnings()).isEmpty();
    }

    private LocalConfig load(String yaml) throws Exception {
        Path file = Files.writeString(directory.resolve("kumki.yml"), yaml);
        return new LocalConfigLoader(Optional.of(file), Map.of()).load();
    }

    private static Set<String> keys() {
        Set<String> paths = new TreeSet<>();
        KnownKeys.SECTIONS.forEach((section, names) ->
                names.forEach(name -> paths.add(section.isEmpty() ? name : section + "." + name)));
        ConfigKeys.TABLE.forEach(key -> paths.add(key.path()));
        Set<String> keys = new TreeSet<>();
        for (String path : paths) {
            if (paths.stream().noneMatch(other -> other.startsWith(path + "."))) {
                keys.add(onPage(path));
            }
        }
        return keys;
    }

    /** Keys that differ only in a role or in a name of the user's choice share one row. */
    private static String onPage(String path) {
        return path.replace(DYNAMIC, "")
                .replaceFirst("\\.(superuser|replication|rewind)\\.", ".ROLE.")
                .replaceFirst("^(etcd|postgresql\\.(parameters|bin_name|callbacks))\\..*", "$1");
    }

    private static Optional<String> allowed(String key) {
        return ConfigKeys.TABLE.stream()
                .filter(known -> List.of(key, DYNAMIC + key).contains(known.path()))
                .map(known -> known.form().expected())
                // without the hints that only an error message needs
                .map(text -> text.replaceAll(" \\(.*?\\)|;.*| with a port .*| to 2147483647", ""))
                .map(text -> text.replace("on or off", "true or false"))
                .findFirst();
    }

    private static Optional<String> defaultOf(String key, Map<String, ?> defaults) {
        return Optional.ofNullable(Section.at(defaults, key))
                .or(() -> Optional.ofNullable(Section.at(defaults, DYNAMIC + key)))
                .filter(_ -> !DERIVED.matcher(key).matches())
                .map(value -> "`" + value + "`");
    }
}
