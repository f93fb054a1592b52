package io.kumki.agent.postgres.settings;

import io.kumki.common.sql.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** The lines of the configuration files, as the running server would read them now. */
public record FileLines(List<Line> all) {

    public static final String AUTO_CONF = "postgresql.auto.conf";

    private static final String LINES =
            """
            SELECT coalesce(sourcefile, ?), coalesce(sourceline, 0), coalesce(lower(name), ''), coalesce(setting, ''),
              coalesce(error, ''), applied, sourcefile = current_setting('config_file')
            FROM pg_show_all_file_settings() ORDER BY seqno
            """;

    /**
     * @param name empty if the line can't be parsed, or includes something that can't be read
     * @param error empty if the line is valid
     * @param inGenerated whether it is in the agent's own file
     */
    public record Line(
            Path file,
            int number,
            String name,
            String value,
            String error,
            boolean applied,
            boolean inGenerated) {

        /** The installed program has accepted such a line, so the running server is older. */
        public boolean isAgentsSetting() {
            return inGenerated && !name.isEmpty();
        }

        public boolean inAutoConf() {
            return file.endsWith(AUTO_CONF);
        }

        /** Whether it is in the file that the generated one includes, or in one below that. */
        public boolean isIncluded() {
            return !inGenerated && !inAutoConf();
        }

        /** Every client of the REST API reads this, so it has no value. */
        public String problem() {
            return "PostgreSQL refuses line %d of %s (%s), so changes in that file may have no effect"
                    .formatted(
                            number,
                            file.getFileName(),
                            name.isEmpty() ? error : name + ": " + error);
        }
    }

    public static FileLines read(Connection connection) throws SQLException {
        return new FileLines(
                Sql.rows(
                        connection,
                        row ->
                                new Line(
                                        Path.of(row.getString(1)),
                                        row.getInt(2),
                                        row.getString(3),
                                        row.getString(4),
                                        row.getString(5),
                                        row.getBoolean(6),
                                        row.getBoolean(7)),
                        LINES,
                        AUTO_CONF));
    }

    /** This includes changes that only wait for a restart. */
    public List<Line> errors() {
        return all.stream().filter(line -> !line.error.isEmpty()).toList();
    }

    /**
     * The lines for which the server would ignore the whole reload: a syntax error, an unknown name
     * or a missing file. It reports nothing of a file after its first syntax error.
     */
    public List<Line> refused() {
        return all.stream().anyMatch(Line::applied) ? List.of() : errors();
    }
}
