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
import java.util.Map;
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
 * @param all the server's view of its files; empty if it accepts them
 * @param inForce the values that the server has from the operator's files
 */
public record RefusedLines(List<Line> all, SortedMap<String, String> inForce) {

    private static final String AUTO_CONF = "postgresql.auto.conf";

    private static final String SUBSTITUTE = KumkiFile.SUBSTITUTE_CONFIGURATION.text();

    private static final String LEFT_OUT = "# Kumki left this out, because PostgreSQL refused it: ";

    /** Other errors, such as a change that needs a restart, don't keep the rest from applying. */
    private static final String IF_REFUSED =
            """
            WITH line AS (SELECT * FROM pg_show_all_file_settings())
            SELECT coalesce(sourcefile, '%s'), coalesce(sourceline, 0), coalesce(lower(name), ''),
              coalesce(setting, ''), coalesce(error, ''), sourcefile = current_setting('config_file')
            FROM line WHERE NOT EXISTS (SELECT FROM line WHERE applied) ORDER BY seqno
            """
                    .formatted(AUTO_CONF);

    private static final String IN_FORCE =
            """
            SELECT name, reset_val FROM pg_show_all_settings()
            WHERE sourcefile <> current_setting('config_file') AND sourcefile NOT LIKE '%%/%s'
            """
                    .formatted(AUTO_CONF);

    /** What becomes of the lines after a syntax error, which the server doesn't report. */
    public enum Rest {
        /** They go into the substitute, where the server may find the next error. */
        KEPT,
        /** Their values in force stay. */
        DROPPED
    }

    /**
     * @param name empty if the line can't be parsed
     * @param error empty if the line is valid
     * @param inGenerated whether the agent wrote it
     */
    public record Line(
            Path file, int number, String name, String value, String error, boolean inGenerated) {

        /** The installed program has accepted it, so the running server is older. */
        public boolean waitsForRestart() {
            return inGenerated && !name.isEmpty();
        }

        boolean inAutoConf() {
            return file.endsWith(AUTO_CONF);
        }

        /** The substitute repeats the operator's lines, but under other numbers. */
        public boolean inOperatorsFile() {
            return !inGenerated && !inAutoConf() && !file.endsWith(SUBSTITUTE);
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
                        IF_REFUSED);
        SortedMap<String, String> inForce = new TreeMap<>();
        if (!lines.isEmpty()) {
            Sql.textRows(connection, IN_FORCE)
                    .forEach(row -> inForce.put(row.get(0).orElse(""), row.get(1).orElse("")));
        }
        return new RefusedLines(lines, inForce);
    }

    /** Empty if the server accepts its files. */
    public List<Line> lines() {
        return all.stream().filter(line -> !line.error.isEmpty()).toList();
    }

    /** Changes the files, so that the server no longer reads these lines. */
    public void leaveOut(ServerSetup installation, Rest rest) throws IOException {
        Path conf = installation.confFile();
        Path auto = installation.dataDir().resolve(AUTO_CONF);
        List<String> generated = linesOf(conf);
        boolean substitutes = false;
        for (Line line : lines()) {
            if (line.waitsForRestart()) {
                commentOut(generated, line);
            } else if (line.inAutoConf()) {
                // the server reads this file in any case, so it has to be edited
                List<String> altered = linesOf(auto);
                commentOut(altered, line);
                AtomicFiles.replace(auto, text(altered), installation.access(auto));
            } else {
                substitutes = true;
            }
        }
        if (substitutes) {
            Path file = installation.inConfigDir(SUBSTITUTE);
            AtomicFiles.replace(file, substitute(rest), installation.access(file));
            String include = "include " + GeneratedConf.quoted(SUBSTITUTE);
            generated.replaceAll(line -> line.startsWith("include ") ? include : line);
        }
        SpareRoom.replace(conf, text(generated), installation.access(conf));
    }

    /** The last value of a name counts, so those in force come first. */
    private String substitute(Rest rest) throws IOException {
        StringBuilder text = new StringBuilder(GeneratedConf.lines(inForce));
        for (Line line : all) {
            if (line.inGenerated || line.inAutoConf()) {
                continue;
            }
            if (line.error.isEmpty()) {
                text.append(GeneratedConf.lines(Map.of(line.name, line.value)));
            } else if (line.name.isEmpty() && rest == Rest.KEPT) {
                linesOf(line.file).stream()
                        .skip(line.number)
                        .forEach(later -> text.append(later).append('\n'));
            }
        }
        return text.toString();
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
