package io.kumki.agent.config.schema;

import io.kumki.config.schema.Setting;
import io.kumki.config.schema.Setting.Listing;
import io.kumki.config.schema.Setting.Need;
import io.kumki.config.schema.Settings;
import io.kumki.dcs.cluster.DynamicKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Writes the tables of {@code docs/reference/settings.md} from {@link Settings}. */
final class SettingsPage {

    static final String DYNAMIC = "bootstrap.dcs.";

    /** Options of a role that only pass on libpq's options of the same names. */
    private static final Pattern LIBPQ_OPTION =
            Pattern.compile(
                    "postgresql\\.authentication\\.\\w+\\.(ssl\\w+|gssencmode|channel_binding)");

    private SettingsPage() {}

    /** Replaces the table below each heading, and keeps all other text. */
    static String regenerated(String page) {
        Map<String, List<Setting>> tables =
                Settings.ALL.stream()
                        .filter(setting -> setting.listing() != Listing.NONE)
                        .collect(Collectors.groupingBy(SettingsPage::heading));
        StringBuilder text = new StringBuilder(page);
        tables.forEach((heading, settings) -> {
            int section = text.indexOf("\n## " + heading + "\n");
            if (section < 0) {
                throw new IllegalStateException(
                        "add the heading \"" + heading + "\" with an empty table to the page");
            }
            int begin = text.indexOf("---|\n", section) + "---|\n".length();
            int end = text.indexOf("\n\n", begin - 1);
            text.replace(begin, end < 0 ? text.length() : end + 1, rows(settings));
        });
        return text.toString();
    }

    private static String heading(Setting setting) {
        if (setting.listing() != Listing.CURRENT) {
            return setting.listing() == Listing.OLDER_NAME
                    ? "Older names"
                    : "Accepted, but without effect";
        }
        String[] path = setting.path().split("\\.", -1);
        return switch (path[0]) {
            case "bootstrap" -> setting.path().startsWith(DYNAMIC) ? "The cluster" : "Bootstrap";
            case "postgresql" ->
                    DynamicKeys.POSTGRESQL.contains(path[1])
                            ? "PostgreSQL on one node or on all"
                            : "PostgreSQL on this node";
            case "etcd3" -> "etcd";
            case "restapi" -> "REST API";
            case "ctl" -> "Calls to members";
            case "pgbouncer" -> "Pooler";
            case "endpoint_slices" -> "Kubernetes";
            case "tags" -> "Tags";
            case "watchdog" -> "Watchdog";
            case "log" -> "Log";
            default -> "The node";
        };
    }

    private static String rows(List<Setting> settings) {
        if (settings.getFirst().listing() == Listing.CURRENT) {
            return settings.stream()
                            .filter(setting -> !LIBPQ_OPTION.matcher(setting.path()).matches())
                            .map(setting ->
                                    row(
                                            key(setting),
                                            allowed(setting),
                                            defaultOf(setting),
                                            setting.meaning()))
                            .distinct()
                            .collect(Collectors.joining())
                    + libpqRow(settings);
        }
        Map<String, String> keysByNote = new LinkedHashMap<>();
        settings.forEach(setting ->
                keysByNote.merge(setting.meaning(), key(setting), (a, b) -> a + ", " + b));
        return keysByNote.entrySet().stream()
                .map(note -> row(note.getValue(), note.getKey()))
                .collect(Collectors.joining());
    }

    /** One row for all of libpq's options, which its own manual explains. */
    private static String libpqRow(List<Setting> settings) {
        String options =
                settings.stream()
                        .flatMap(setting -> LIBPQ_OPTION.matcher(setting.path()).results())
                        .map(option -> "`" + option.group(1) + "`")
                        .distinct()
                        .collect(Collectors.joining(", "));
        return options.isEmpty()
                ? ""
                : row(
                        "`postgresql.authentication.ROLE.OPTION`",
                        "as in libpq",
                        "",
                        "libpq's " + options);
    }

    private static String row(String... cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }

    /** The three roles share their rows. */
    private static String key(Setting setting) {
        String path = setting.path().replace(DYNAMIC, "");
        return "`" + path.replaceFirst("\\.(superuser|replication|rewind)\\.", ".ROLE.") + "`";
    }

    /** Without the hints that only an error message needs, and what the page defines once. */
    private static String allowed(Setting setting) {
        return setting.form()
                .expected()
                .replaceAll(" \\(.*?\\)|;.*| with a port .*| to 2147483647", "")
                .replaceFirst("^a text that isn't empty, without slash.*", "a name")
                .replaceFirst("^an integer from (?=\\d+ to )|^one of |^an address (?=HOST)", "")
                .replaceFirst("^an integer (from|of at least) ", "at least ")
                .replace("on or off", "true or false");
    }

    private static String defaultOf(Setting setting) {
        if (setting.need() == Need.ALWAYS) {
            boolean optionalSection =
                    Settings.ALL.stream()
                            .anyMatch(section ->
                                    section.path().equals(setting.parent())
                                            && section.need() == Need.NO);
            return optionalSection ? "required in its section" : "required";
        }
        return setting.defaultValue().map(value -> "`" + value + "`").orElse(setting.defaultNote());
    }
}
