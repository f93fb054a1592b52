package io.kumki.agent.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.ZipFile;

/**
 * A local pgBackRest repository with the settings that the measured distribution installs. A script
 * in front of pgBackRest can slow the archive down, or stall it.
 */
record BusyRepository(Path home, Path distribution) {

    private static final String TEMPLATE = "io/kumki/ctl/setup/pgbackrest.conf";
    private static final String SEGMENT = "\\p{XDigit}{24}";
    private static final int SEGMENTS_PER_LOG = 256;

    static BusyRepository of(Options options) {
        return new BusyRepository(options.home(), options.distribution());
    }

    /** The directory of the script, which belongs at the beginning of the members' PATH. */
    Path programs() {
        return home.resolve("bin");
    }

    /** Writes the member's pgBackRest files, and returns what continues its parameters. */
    String prepare(ChaosNode node, Path directory) throws IOException {
        Path script =
                Files.writeString(
                        Files.createDirectories(programs()).resolve("pgbackrest"),
                        """
                        #!/bin/sh
                        case "$*" in *archive-push\\ *)
                            [ ! -e %1$s/slow ] || sleep 0.5
                            while [ -e %1$s/stalled ]; do sleep 0.2; done ;;
                        esac
                        PATH=${PATH#%1$s/bin:}
                        exec pgbackrest "$@"
                        """
                                .formatted(home));
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        String places =
                "repo1-path=%s/repo\nlog-path=%2$s\nlock-path=%2$s/lock\nspool-path=%2$s/spool"
                        .formatted(home, directory);
        Path file =
                Files.writeString(
                        directory.resolve("pgbackrest.conf"),
                        template().replace("{{options}}", places));
        if (!node.runsPatroni()) {
            return "backup: {enabled: true, config: " + file + "}\n";
        }
        return """
          archive_mode: "on"
          archive_command: '%1$s archive-push %%p'
        recovery_conf:
          restore_command: '%1$s archive-get %%f "%%p"'
        """
                .formatted(String.join(" ", command(node, node.data)))
                .indent(2);
    }

    private String template() throws IOException {
        try (ZipFile jar = new ZipFile(distribution.resolve("lib/kumki-ctl.jar").toFile())) {
            return new String(
                    jar.getInputStream(jar.getEntry(TEMPLATE)).readAllBytes(),
                    StandardCharsets.UTF_8);
        }
    }

    private List<String> command(ChaosNode node, Path data) {
        return List.of(
                "pgbackrest",
                "--stanza=chaos",
                "--config=" + home.resolve(node.name).resolve("pgbackrest.conf"),
                "--pg1-path=" + data);
    }

    private String run(ChaosNode node, Path data, String... arguments) {
        return Hosts.asPostgres(
                Stream.concat(command(node, data).stream(), Stream.of(arguments))
                        .toArray(String[]::new));
    }

    /** Kumki creates the stanza itself. */
    void createStanza(ChaosNode patroni) {
        run(
                patroni,
                patroni.data,
                "--pg1-socket-path=" + home.resolve(patroni.name),
                "stanza-create");
    }

    /** Each segment then takes half a second longer. Returns what ends that. */
    Runnable slowDown() {
        return mark("slow");
    }

    /** No segment is archived then. Returns what ends that. */
    Runnable stall() {
        return mark("stalled");
    }

    private Runnable mark(String name) {
        Hosts.run("touch", home + "/" + name);
        return () -> Hosts.run("rm", "-f", home + "/" + name);
    }

    /** How many segments wait for the archiver of this member. */
    static long waiting(ChaosNode node) {
        return names(node.data.resolve("pg_wal/archive_status"), 1)
                .filter(name -> name.matches(SEGMENT + "\\.ready"))
                .count();
    }

    /** The names of the segments in this member's {@code pg_wal}. */
    static List<String> segments(ChaosNode node) {
        return names(node.data.resolve("pg_wal"), 1).filter(name -> name.matches(SEGMENT)).toList();
    }

    /** Counts the segments before this one, on whichever timeline. */
    static long number(String segment) {
        return Long.parseLong(segment, 8, 16, 16) * SEGMENTS_PER_LOG
                + Long.parseLong(segment, 16, 24, 16);
    }

    static String onSameTimeline(String segment, long number) {
        return "%.8s%08X%08X"
                .formatted(segment, number / SEGMENTS_PER_LOG, number % SEGMENTS_PER_LOG);
    }

    /** How many segments in this range of numbers the archive lacks. The end is excluded. */
    long lacks(long from, long to) {
        Set<Long> archived =
                names(home.resolve("repo/archive"), 4)
                        .filter(name -> name.matches(SEGMENT + "-.*") && !name.endsWith(".tmp"))
                        .map(BusyRepository::number)
                        .collect(Collectors.toSet());
        return LongStream.range(from, to).filter(number -> !archived.contains(number)).count();
    }

    /**
     * Restores the backup that is the newest before this time, replays up to it, and returns the
     * answer to the query.
     */
    String restoreAndAsk(ChaosNode node, String time, String sql) {
        Path data = home.resolve("restored");
        run(
                node,
                data,
                "--archive-mode=off",
                "--type=time",
                "--target=" + time,
                "--target-action=promote",
                "restore");
        String script =
                """
                set -e
                trap '%1$s/pg_ctl -s -D %2$s -m immediate stop; rm -rf %2$s' EXIT
                %1$s/pg_ctl -s -D %2$s -l %3$s/logs/restored.log -t 600 -o "-h '' -k %2$s --fsync=off --logging_collector=off --synchronous_standby_names=" start
                ask() { %1$s/psql -XAt -h %2$s -c "$1" postgres; }
                while [ "$(ask 'SELECT pg_is_in_recovery()')" = t ]; do sleep 0.5; done
                ask "$0"
                """
                        .formatted(ChaosNode.binDir(), data, home);
        return Hosts.asPostgres("env", "-C", home.toString(), "sh", "-c", script, sql).strip();
    }

    private static Stream<String> names(Path directory, int depth) {
        // unlike Files.walk, this passes over a file that has just been renamed
        String[] names = directory.toFile().list();
        if (names == null) {
            throw new UncheckedIOException(new IOException("can't list " + directory));
        }
        return Stream.of(names)
                .flatMap(name ->
                        depth > 1 && Files.isDirectory(directory.resolve(name))
                                ? names(directory.resolve(name), depth - 1)
                                : Stream.of(name));
    }
}
