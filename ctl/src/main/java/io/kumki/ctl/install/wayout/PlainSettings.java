package io.kumki.ctl.install.wayout;

import io.kumki.ctl.install.machine.ServerLog;
import io.kumki.ctl.setup.Template;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The {@code postgresql.conf} of a plain server, made from a member's. The files may have any
 * encoding, so each byte is one character here.
 */
final class PlainSettings {
    private static final Pattern LINE =
            Pattern.compile(
                    "\\s*([^\\s=#']+)\\s*=?\\s*('(?:[^'\\\\]|''|\\\\.)*+'|[^\\s#]+).*",
                    Pattern.DOTALL);
    private static final Pattern OF_CLUSTER =
            Pattern.compile(
                    "synchronous_standby_names|synchronized_standby_slots|sync_replication_slots|primary_.*|restore_command|recovery_(target.*|min_apply_delay)|kumki\\..*");

    /**
     * Each value as it is written, in the order of the files. An include is a key without a value.
     */
    private final Map<String, String> values = new LinkedHashMap<>();

    PlainSettings(Path data) throws IOException {
        read(data.resolve("postgresql.conf"));
    }

    private void read(Path file) throws IOException {
        for (String text : Files.readAllLines(file, StandardCharsets.ISO_8859_1)) {
            Matcher line = LINE.matcher(text);
            if (!line.matches()) {
                continue;
            }
            String name =
                    line.group(1).matches("\\p{ASCII}*")
                            ? line.group(1).toLowerCase(Locale.ROOT)
                            : line.group(1);
            if (!name.matches("include(_dir|_if_exists)?")) {
                put(name, line.group(2));
            } else if (unquoted(line.group(2)).equals("postgresql.base.conf")) {
                read(file.resolveSibling("postgresql.base.conf"));
            } else {
                put(
                        name
                                + " "
                                + Template.quoted(
                                        file.resolveSibling(unquoted(line.group(2))).toString()),
                        "");
            }
        }
    }

    /**
     * Drops the settings that only a member needs, and returns their names.
     *
     * @param backups whether the agent takes backups. Without it, nothing would delete old WAL from
     *     the repository
     */
    List<String> dropClusterSettings(boolean backups) {
        boolean ownArchive =
                backups
                        && value("archive_command")
                                .filter(command -> command.contains("pgbackrest"))
                                .isPresent();
        boolean ownLog = value("log_directory").equals(Optional.of(ServerLog.DIRECTORY.toString()));
        List<String> names =
                values.keySet().stream()
                        .filter(name ->
                                OF_CLUSTER.matcher(name).matches()
                                        || (ownArchive
                                                && name.matches("archive_(mode|command|timeout)"))
                                        || (ownLog
                                                && name.matches(
                                                        "logging_collector|log_(directory|rotation_size)")))
                        .toList();
        names.forEach(values::remove);
        return names;
    }

    Optional<String> value(String name) {
        return Optional.ofNullable(values.get(name)).map(PlainSettings::unquoted);
    }

    void set(String name, Object value) {
        put(name, Template.quoted(value.toString()));
    }

    private void put(String name, String written) {
        values.remove(name);
        values.put(name, written);
    }

    private static String unquoted(String written) {
        return written.replaceAll("^'|'$", "").replace("''", "'");
    }

    byte[] bytes() {
        StringBuilder text =
                new StringBuilder(
                        "# \"kumkictl uninstall\" took these settings from the cluster. You may edit them.\n");
        values.forEach((name, value) ->
                text.append(name).append(value.isEmpty() ? "" : " = " + value).append('\n'));
        return text.append("include_dir = 'conf.d'\n")
                .toString()
                .getBytes(StandardCharsets.ISO_8859_1);
    }
}
