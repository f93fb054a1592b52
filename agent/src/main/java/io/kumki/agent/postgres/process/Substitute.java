package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.SpareRoom;
import io.kumki.agent.postgres.parameters.Complaint;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.data.OwnFiles;
import io.kumki.agent.postgres.settings.FileLines;
import io.kumki.agent.postgres.settings.FileLines.Line;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Keeps lines that the server refuses from stopping a reload or a start. Otherwise no lost standby
 * could be replaced, and no upstream changed. Calls block.
 *
 * <p>The operator's files stay as they are. The generated file includes their last accepted
 * settings instead, until the agent writes it again. Those are outside the data directory, so that
 * no backup gets the secrets of a {@code custom_conf}.
 */
record Substitute(ServerSetup installation) {

    private static final String LEFT_OUT = "# Kumki left this out, because PostgreSQL refused it: ";

    Path file() {
        return OwnFiles.beside(installation.config(), KumkiFile.ACCEPTED_SETTINGS);
    }

    /** Any user could create it in a directory such as {@code /tmp}. */
    boolean exists() throws IOException {
        return Files.exists(file())
                && Files.getOwner(file(), LinkOption.NOFOLLOW_LINKS)
                        .equals(Files.getOwner(installation.dataDir()));
    }

    /**
     * Records the settings of the operator's files.
     *
     * @param wrong these lines' names keep their earlier values
     */
    void save(FileLines lines, List<Line> wrong) throws IOException {
        SortedMap<String, String> earlier = exists() ? GeneratedConf.read(file()) : new TreeMap<>();
        SortedMap<String, String> settings = new TreeMap<>();
        for (Line line : lines.all()) {
            String value = wrong.contains(line) ? earlier.get(line.name()) : line.value();
            if (line.isIncluded() && !line.name().isEmpty() && value != null) {
                settings.put(line.name(), value);
            }
        }
        AtomicFiles.replace(file(), GeneratedConf.lines(settings), AtomicFiles.Access.OWNER);
    }

    /** Changes the files, so that the server no longer reads the refused lines. */
    void leaveOut(FileLines lines) throws IOException {
        List<Line> others = new ArrayList<>();
        for (Line line : lines.refused()) {
            if (line.isAgentsSetting()) {
                commentOut(installation.confFile(), line);
            } else if (line.inAutoConf()) {
                // the server reads this file in any case, so it has to be edited
                commentOut(installation.dataDir().resolve(FileLines.AUTO_CONF), line);
            } else {
                others.add(line);
            }
        }
        if (others.isEmpty()) {
            return;
        }
        // with only unknown names, the server has reported every other line
        if (!exists() && others.stream().noneMatch(line -> line.name().isEmpty())) {
            save(lines, others);
        }
        if (exists()) {
            include();
        }
    }

    /** Makes the generated file include the last accepted settings. */
    void include() throws IOException {
        List<String> generated = linesOf(installation.confFile());
        generated.replaceAll(line -> line.startsWith("include ") ? includeLine() : line);
        replace(installation.confFile(), generated);
    }

    boolean isIncluded() throws IOException {
        return linesOf(installation.confFile()).contains(includeLine());
    }

    /** Lets the installed program read the files as a start would. */
    ProgramRun tryFiles() {
        return Programs.run(
                installation
                        .programs()
                        .call("postgres", "-C", "port", "--lc_messages=C")
                        .plus(DataDirectories.options(installation.dataDir()))
                        .plus(List.of("--config-file=" + installation.confFile())));
    }

    /** A reload applies all other lines, and reports these like changes that need a restart. */
    List<Line> withInvalidValues(List<Line> errors) {
        if (errors.isEmpty()) {
            return List.of();
        }
        ProgramRun trial = tryFiles();
        List<String> names = Complaint.in(trial.stderr()).stream().map(Complaint::name).toList();
        return errors.stream()
                .filter(line -> !trial.succeeded() && names.contains(line.name()))
                .toList();
    }

    /** One sentence for each line of {@code postgresql.auto.conf} that the agent has disabled. */
    List<String> leftOutOfAutoConf() throws IOException {
        List<String> altered = linesOf(installation.dataDir().resolve(FileLines.AUTO_CONF));
        return IntStream.range(0, altered.size())
                .filter(index -> altered.get(index).startsWith(LEFT_OUT))
                .mapToObj(index ->
                        "PostgreSQL refused line %d of %s, so the agent made it a comment. Correct or delete that line"
                                .formatted(index + 1, FileLines.AUTO_CONF))
                .toList();
    }

    private String includeLine() {
        return "include " + GeneratedConf.quoted(file().toString());
    }

    private void commentOut(Path file, Line line) throws IOException {
        List<String> text = linesOf(file);
        int index = line.number() - 1;
        if (index >= 0 && index < text.size() && !text.get(index).startsWith(LEFT_OUT)) {
            text.set(index, LEFT_OUT + text.get(index));
            replace(file, text);
        }
    }

    /** PostgreSQL counts only line feeds. */
    private static List<String> linesOf(Path file) throws IOException {
        String text = Files.exists(file) ? ForeignText.read(file) : "";
        return new ArrayList<>(List.of(text.split("\n", -1)));
    }

    private void replace(Path file, List<String> lines) throws IOException {
        SpareRoom.replace(file, String.join("\n", lines), installation.access(file));
    }
}
