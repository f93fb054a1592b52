package io.kumki.agent.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the names in the product's source with those that the newest programs report. A name
 * that they have lost often fails without an error, so each use of one must be listed here.
 */
class NewestNamesIT {
    private static final Pattern COMMENT_OR_TEXT =
            Pattern.compile(
                    "(?s)/\\*.*?\\*/|//[^\\n]*+|'\\\\?.'|(\"\"\".*?\"\"\"|\"(?:[^\"\\\\]++|\\\\.)*+\")");
    private static final Pattern WAIT_CONDITION =
            Pattern.compile(
                    "wait_event(?:_type)?[\\s\"]*(?:=|,|IS DISTINCT FROM|IN)[\\s\"]*(\\([^)]*\\)|'\\w+')");

    /** The string literals of each source file. */
    private static final List<String> SOURCES = new ArrayList<>();

    private static final List<ServerFixture> SERVERS = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        NewestPrograms.assumePresent();
        for (String module : List.of("common", "dcs", "config", "health", "ha", "ctl", "agent")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    SOURCES.add(
                            COMMENT_OR_TEXT
                                    .matcher(Files.readString(file))
                                    .results()
                                    .filter(found -> found.group(1) != null)
                                    .map(MatchResult::group)
                                    .collect(Collectors.joining(" ")));
                }
            }
        }
        for (Path bin :
                List.of(earlier(15), earlier(NewestPrograms.MAJOR - 1), NewestPrograms.BIN)) {
            SERVERS.add(
                    new ServerFixture(
                            directory, "pg" + SERVERS.size(), Map.of(), Optional.of(bin)));
            SERVERS.getLast().bootstrapped();
        }
    }

    @AfterAll
    static void stop() {
        SERVERS.forEach(ServerFixture::close);
    }

    @Test
    void waitEvents() {
        SortedSet<String> ours = new TreeSet<>();
        SOURCES.stream()
                .flatMap(text -> WAIT_CONDITION.matcher(text).results())
                .forEach(condition -> ours.addAll(all("\\w+", condition.group(1))));
        assertThat(ours).contains("SyncRep", "BufferCleanup", "RecoveryWalStream", "Lock");

        ours.removeAll(
                names(
                        SERVERS.getLast(),
                        "SELECT name FROM pg_wait_events UNION SELECT type FROM pg_wait_events"));

        // the queries name these old events together with the events that replaced them
        assertThat(ours).containsExactly("BufferPin", "RecoveryWalAll");
    }

    @Test
    void patternsOfWaitEvents() {
        List<String> patterns =
                SOURCES.stream()
                        .flatMap(text ->
                                Pattern.compile("wait_event (~\\*? '[^']+')")
                                        .matcher(text)
                                        .results())
                        .map(found -> found.group(1))
                        .toList();

        assertThat(patterns)
                .isNotEmpty()
                .allSatisfy(pattern ->
                        assertThat(
                                        SERVERS.getLast()
                                                .query(
                                                        "SELECT count(*) FROM pg_wait_events WHERE name "
                                                                + pattern))
                                .isNotEqualTo("0"));
    }

    @Test
    void parameters() {
        // the code checks the server's version before it uses this one
        assertThat(lostButUsed("SELECT lower(name) FROM pg_settings"))
                .containsExactly("promote_trigger_file");
    }

    @Test
    void functions() {
        assertThat(lostButUsed("SELECT proname::text FROM pg_proc")).isEmpty();
    }

    @Test
    void columns() {
        assertThat(
                        lostButUsed(
                                "SELECT attrelid::regclass || '.' || attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE attnum > 0 AND relkind IN ('r', 'v')"))
                .containsExactly("pg_database.daticulocale");
    }

    @Test
    void flagsOfPostgres() throws IOException {
        SortedSet<String> lost = new TreeSet<>();
        try (Stream<Path> programs = Files.list(NewestPrograms.BIN)) {
            for (Path program : programs.toList()) {
                Path old = earlier(15).resolve(program.getFileName());
                if (Files.exists(old)) {
                    lost.addAll(lostFlags(old, program, "--help"));
                }
            }
        }

        assertThat(lost).isEmpty();
    }

    @Test
    void flagsOfPgBackRest() {
        // repo-ls and repo-get still take that one, as the restore in NewestVersionsIT shows
        assertThat(
                        Stream.of(
                                        "backup",
                                        "restore",
                                        "expire",
                                        "info",
                                        "check",
                                        "archive-push",
                                        "archive-get",
                                        "stanza-create",
                                        "stanza-upgrade",
                                        "repo-ls",
                                        "repo-get")
                                .flatMap(command ->
                                        lostFlags(
                                                Path.of("pgbackrest"),
                                                NewestPrograms.PGBACKREST,
                                                "help",
                                                command)
                                                .stream()))
                .isSubsetOf("pgbackrest --stanza");
    }

    /** Some are internal, so pgBackRest's list of commands doesn't show them. */
    @Test
    void commandsOfPgBackRest() {
        Set<String> ours =
                all(
                        "(?<=\")(repo-(?!key|path|host)|stanza-)[a-z]+(?=\")",
                        String.join(" ", SOURCES));

        assertThat(ours)
                .contains("repo-rm", "stanza-create")
                .allSatisfy(command ->
                        assertThat(flags(NewestPrograms.PGBACKREST, "help", command)).isNotEmpty());
    }

    private static List<String> lostFlags(Path old, Path newest, String... arguments) {
        Set<String> lost = flags(old, arguments);
        lost.removeAll(flags(newest, arguments));
        return lost.stream()
                .filter(NewestNamesIT::isUsed)
                .map(flag -> newest.getFileName() + " " + flag)
                .toList();
    }

    private static Set<String> flags(Path program, String... arguments) {
        ProgramRun help =
                Programs.run(ProgramCall.of(List.of(program.toString())).plus(List.of(arguments)));
        assertThat(help.succeeded()).as(help.summary()).isTrue();
        return all("--[a-z][a-z0-9-]+", help.stdout());
    }

    private static List<String> lostButUsed(String query) {
        SortedSet<String> lost = new TreeSet<>();
        SERVERS.forEach(server -> lost.addAll(names(server, query)));
        lost.removeAll(names(SERVERS.getLast(), query));
        assertThat(lost).as("the names that the newest version has lost").isNotEmpty();
        return lost.stream().filter(NewestNamesIT::isUsed).toList();
    }

    /** A column counts if one file has both its name and that of its table. */
    private static boolean isUsed(String name) {
        List<Pattern> words =
                Stream.of(name.split("\\.", -1))
                        .map(word ->
                                Pattern.compile("(?<![\\w-])" + Pattern.quote(word) + "(?![\\w-])"))
                        .toList();
        String first = name.split("\\.", -1)[0];
        return SOURCES.stream()
                .filter(text -> text.contains(first))
                .anyMatch(text -> words.stream().allMatch(word -> word.matcher(text).find()));
    }

    private static Set<String> names(ServerFixture server, String query) {
        return all(
                "\\S+",
                server.query("SELECT string_agg(name, ' ') FROM (" + query + ") found(name)"));
    }

    private static Set<String> all(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(MatchResult::group)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Path earlier(int major) {
        return NewestPrograms.EARLIER.resolve(major + "/bin");
    }
}
