package io.kumki.agent.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The {@code backup} section: scheduled backups with pgBackRest.
 *
 * @param config pgBackRest's own file; empty for its default
 * @param hour of the day in UTC at which backups become due
 * @param standby the member that takes the backups while it streams from the primary
 * @param path replaces the configured {@code repo1-path}
 */
public record BackupSettings(
        String stanza,
        Optional<Path> config,
        int hour,
        Cycle full,
        Cycle differential,
        Optional<String> standby,
        Verify verify,
        Optional<String> path) {

    /**
     * The test restores.
     *
     * @param interval empty without a schedule
     * @param database where the query runs
     * @param directory empty for the data directory's parent
     */
    public record Verify(
            Optional<Duration> interval,
            Optional<String> query,
            String database,
            Optional<Path> directory,
            Optional<String> member) {}

    /**
     * @param days between two backups of this type
     * @param keep how many are kept, if the section says so
     */
    public record Cycle(int days, OptionalLong keep) {}

    /** The program with the options that all its commands take. */
    public List<String> program() {
        List<String> words = new ArrayList<>(List.of("pgbackrest", "--stanza=" + stanza));
        config.ifPresent(file -> words.add("--config=" + file));
        path.ifPresent(other -> words.add("--repo1-path=" + other));
        return words;
    }

    /** For {@code archive_command} and {@code restore_command}, which a shell runs. */
    public String walCommand(Path dataDir, String command) {
        return Stream.concat(
                                program().stream(),
                                Stream.of("--pg1-path=" + dataDir.toAbsolutePath()))
                        .map(word -> ShellQuotes.added(word).replace("%", "%%"))
                        .collect(Collectors.joining(" "))
                + " "
                + command;
    }
}
