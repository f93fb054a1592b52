package io.kumki.agent.postgres.settings;

import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.SpareRoom;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The lines that make the running server refuse a whole reload: a syntax error, an unknown name or
 * a missing file. No reload could then replace a lost standby or change the upstream, so the agent
 * leaves them out.
 *
 * <p>The operator's files stay as they are. The generated file includes a substitute for them, with
 * their valid lines and the values in force that they no longer give. The next write of the
 * generated file undoes that.
 *
 * @param lines empty if the server accepts its files
 * @param substitute the settings of the operator's files, without those lines
 */
public record RefusedLines(List<Line> lines, SortedMap<String, String> substitute) {

    private static final String AUTO_CONF = "postgresql.auto.conf";

    private static final String LEFT_OUT = "# Kumki left this out, because PostgreSQL refused it: ";

    /** Other errors, such as a change that needs a restart, don't keep the rest from applying. */
    private static final String REFUSED =
            """
            WITH line AS (SELECT * FROM pg_show_all_file_settings())
            SELECT coalesce(sourcefile, '%s'), coalesce(sourceline, 0), coalesce(lower(name), ''),
              coalesce(setting, ''), error, sourcefile = current_setting('config_file')
            FROM line WHERE error IS NOT NULL AND NOT EXISTS (SELECT FROM line WHERE applied) ORDER BY seqno
            """
                    .formatted(AUTO_CONF);

    /** The last value of a name counts. */
    private static final String OF_OPERATOR =
            """
            SELECT lower(name), value FROM (
              SELECT name, reset_val AS value, sourcefile, 0 AS seqno FROM pg_show_all_settings()
              UNION ALL SELECT name, setting, sourcefile, seqno FROM pg_show_all_file_settings() WHERE error IS NULL) line
            WHERE sourcefile <> current_setting('config_file') AND sourcefile NOT LIKE '%%/%s' ORDER BY seqno
            """
                    .formatted(AUTO_CONF);

    /**
     * @param name empty if the line can't be parsed
     * @param inGenerated whether the agent wrote it
     */
    public record Line(
            Path file, int number, String name, String value, String error, boolean inGenerated) {

        /** The installed program has accepted it, so the running server is older. */
        public boolean waitsForRestart() {
            return inGenerated && !name.isEmpty();
        }

        public boolean inAutoConf() {
            return file.endsWith(AUTO_CONF);
        }

        /** Every client of the REST API reads this, so it has no value. */
        public String problem() {
            return "PostgreSQL refuses line %d of %s (%s), and won't start until you correct it"
                    .formatted(
                            number,
                            file.getFileName(),
                            name.isEmpty() ? error : name + ": " + error);
        }
    }

    /** Asks the server about its files as they are now. */
    public static RefusedLines find(Connection connection) throws SQLException {
        List<Line> lines =
                Sql.rows(
                        connection,
                        row ->
                                new Line(
                                        Path.of(row.getString(1)),
                                        row.getInt(2),
                                        row.getString(3),
                                        row.getString(4),
                                        row.getString(5),
                                        row.getBoolean(6)),
                        REFUSED);
        SortedMap<String, String> substitute = new TreeMap<>();
        if (lines.stream().anyMatch(line -> !line.waitsForRestart() && !line.inAutoConf())) {
            Sql.textRows(connection, OF_OPERATOR)
                    .forEach(row -> substitute.put(row.get(0).orElse(""), row.get(1).orElse("")));
        }
        return new RefusedLines(lines, substitute);
    }

    /** Changes the files, so that the server no longer reads these lines. */
    public void leaveOut(ServerSetup installation) throws IOException {
        Path conf = installation.confFile();
        List<String> generated = linesOf(conf);
        List<String> altered = linesOf(installation.dataDir().resolve(AUTO_CONF));
        boolean substitutes = false;
        for (Line line : lines) {
            if (line.waitsForRestart()) {
                commentOut(generated, line);
            } else if (line.inAutoConf()) {
                // the server reads this file in any case, so it has to be edited
                commentOut(altered, line);
                Path file = installation.dataDir().resolve(AUTO_CONF);
                AtomicFiles.replace(file, text(altered), installation.access(file));
            } else {
                substitutes = true;
            }
        }
        if (substitutes) {
            String name = KumkiFile.SUBSTITUTE_CONFIGURATION.text();
            Path file = installation.inConfigDir(name);
            AtomicFiles.replace(file, GeneratedConf.lines(substitute), installation.access(file));
            generated.replaceAll(line ->
                    line.startsWith("include ") ? "include " + GeneratedConf.quoted(name) : line);
        }
        SpareRoom.replace(conf, text(generated), installation.access(conf));
    }

    /** One sentence for each line of {@code postgresql.auto.conf} that the agent has disabled. */
    public static List<String> leftOutOfAutoConf(Path dataDir) throws IOException {
        List<String> altered = linesOf(dataDir.resolve(AUTO_CONF));
        return IntStream.range(0, altered.size())
                .filter(index -> altered.get(index).startsWith(LEFT_OUT))
                .mapToObj(index ->
                        "PostgreSQL refused line %d of %s, so the agent made it a comment. Correct or delete that line"
                                .formatted(index + 1, AUTO_CONF))
                .toList();
    }

    private static void commentOut(List<String> file, Line line) {
        int index = line.number - 1;
        if (index >= 0 && index < file.size() && !file.get(index).startsWith(LEFT_OUT)) {
            file.set(index, LEFT_OUT + file.get(index));
        }
    }

    /** PostgreSQL counts only line feeds. */
    private static List<String> linesOf(Path file) throws IOException {
        String text = Files.exists(file) ? ForeignText.read(file) : "";
        return new ArrayList<>(List.of(text.split("\n", -1)));
    }

    private static String text(List<String> lines) {
        return String.join("\n", lines);
    }
}
