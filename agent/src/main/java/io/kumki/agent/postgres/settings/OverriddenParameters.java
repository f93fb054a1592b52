package io.kumki.agent.postgres.settings;

import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the configured parameters that {@code postgresql.auto.conf} overrides. A restore writes
 * to that file too, and each copy of the data inherits it.
 *
 * <p>The lines stay, because they may be meant: {@code archive_mode = off} keeps a copy from
 * writing to its source's archive. Calls block.
 */
public final class OverriddenParameters {

    private static final Logger LOG = LoggerFactory.getLogger(OverriddenParameters.class);

    /** The last line for each name counts. */
    private static final String ALTERED =
            """
            SELECT DISTINCT ON (s.name) s.name, f.setting, s.vartype, coalesce(s.unit, '')
            FROM pg_file_settings f JOIN pg_settings s ON lower(s.name) = lower(f.name)
            WHERE f.sourcefile LIKE '%/postgresql.auto.conf' AND s.source <> 'command line'
            ORDER BY s.name, f.seqno DESC
            """;

    /** A parameter with the value that is in force instead of the configured one. */
    public record Overridden(String name, String value) {}

    private volatile List<Overridden> reported = List.of();

    /** Logs each one when it appears. */
    public void report(List<Overridden> found) {
        List<Overridden> before = reported;
        reported = found;
        for (Overridden one : found) {
            if (!before.contains(one)) {
                LOG.atWarn()
                        .addKeyValue("key", one.name())
                        .addKeyValue("value", one.value())
                        .addKeyValue(
                                "remedy",
                                "unless that is intended, run ALTER SYSTEM RESET "
                                        + one.name()
                                        + " on this member, and reload or restart it")
                        .log(
                                "postgresql.auto.conf overrides a parameter, so the configured value has no effect");
            }
        }
    }

    public static List<Overridden> find(Connection connection, SortedMap<String, String> configured)
            throws SQLException {
        Map<String, String> wanted = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        wanted.putAll(configured);
        if (wanted.containsKey("archive_command")) {
            // a library would replace that command
            wanted.putIfAbsent("archive_library", "");
        }
        List<Overridden> found = new ArrayList<>();
        for (List<Optional<String>> row : Sql.textRows(connection, ALTERED)) {
            List<String> columns = row.stream().map(column -> column.orElse("")).toList();
            String name = columns.get(0);
            String value = columns.get(1);
            String meant = wanted.get(name);
            // an enum may also accept the words for yes and no
            if (meant != null
                    && !SettingValue.same(meant, value, columns.get(2), columns.get(3))
                    && !(columns.get(2).equals("enum")
                            && SettingValue.same(meant, value, "bool", ""))) {
                found.add(new Overridden(name, value));
            }
        }
        return List.copyOf(found);
    }
}
