package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgBackRestOptions;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.SessionSettings;
import io.kumki.restapi.BackupControl.BackupType;
import io.kumki.restapi.BackupControl.Stored;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Calls pgBackRest for the local server. Calls block; a failure has pgBackRest's own message. */
public record PgBackRest(
        BackupSettings settings, PostgresConfig postgres, Cancellation cancellation) {

    private static final Duration QUERY_LIMIT = Duration.ofMinutes(5);
    private static final Duration BACKUP_LIMIT = Duration.ofDays(3);
    private static final Pattern JSON_START = Pattern.compile("(?m)^\\[\\s*[{\\]]");
    private static final Pattern PERCENT = Pattern.compile("running - (\\d{1,3})\\.\\d+% complete");

    /**
     * The exit code doesn't show a lock on the primary's host, and is the same for a wrong path.
     */
    private static final String LOCK_HINT = "is another pgBackRest process running?";

    /** What the local server is. */
    enum Source {
        PRIMARY,
        STANDBY
    }

    /** Another process holds the stanza's lock. */
    static final class Locked extends IOException {
        private static final long serialVersionUID = 1L;

        Locked(String message) {
            super(message);
        }
    }

    /**
     * Creates the stanza, or upgrades it if it still has the cluster's former system identifier.
     * Fails if it belongs to another cluster.
     */
    void createStanza(Optional<String> formerIdentifier) throws IOException {
        String command =
                formerIdentifier.isPresent() && describes(formerIdentifier.get())
                        ? "stanza-upgrade"
                        : "stanza-create";
        run(command, call(server()).plus(List.of(command)));
    }

    /** Each repository lists its systems, with the current one last. */
    private boolean describes(String identifier) throws IOException {
        Map<Integer, String> current = new HashMap<>();
        stanza().path("db")
                .forEach(db ->
                        current.put(db.path("repo-key").asInt(), db.path("system-id").asText()));
        return current.containsValue(identifier);
    }

    /**
     * The backups in the first repository, which {@link #backup} writes to. Those from before an
     * upgrade don't count.
     */
    List<Stored> list() throws IOException {
        return list(info());
    }

    /** Like {@link #list()}, from the result of {@link #info()}. */
    public static List<Stored> list(JsonNode stanza) throws IOException {
        JsonNode first = stanza.at("/repo/0");
        requireReadable(first);
        return parse(stanza, first.path("key").asInt());
    }

    /** The stanza's part of {@code pgbackrest info}. Fails if the repository can't be read. */
    public JsonNode info() throws IOException {
        JsonNode stanza = stanza();
        requireReadable(stanza);
        return stanza;
    }

    /** Like {@link #info()}, without the archived WAL of later timelines than the cluster's. */
    public JsonNode infoUpTo(int timeline) throws IOException {
        JsonNode stanza = info();
        Branches.cutAt(timeline, this, stanza);
        return stanza;
    }

    /** Like {@link #info()}, but the caller judges the status of each repository. */
    public JsonNode stanza() throws IOException {
        String output = info("json");
        // newer versions print warnings about options before the JSON, whatever the log level is
        Matcher start = JSON_START.matcher(output);
        if (!start.find()) {
            throw new IOException("pgbackrest info printed no JSON: " + output.strip());
        }
        Warnings.logFrom(output.substring(0, start.start()));
        return new ObjectMapper().readTree(output.substring(start.start())).path(0);
    }

    private static void requireReadable(JsonNode part) throws IOException {
        // 2: no backup yet; 4: several repositories differ. An unreadable one isn't an empty one.
        if (!List.of(0, 2, 4).contains(part.at("/status/code").asInt(-1))) {
            throw new IOException("pgbackrest info reports: " + cause(part));
        }
    }

    /** For most errors, the stanza's message is only "other", and each repository has the cause. */
    public static String cause(JsonNode part) {
        return (part.path("repo").isEmpty() ? Stream.of(part) : part.path("repo").valueStream())
                .map(each -> each.at("/status/message").asText().strip().replaceAll("\\s+", " "))
                .map(text ->
                        text.replaceAll(
                                "(FormatError): (key/value found outside|missing '=' in|key is zero-length|ini section should end).*",
                                "$1: the file isn't readable text; check repo1-cipher-pass"))
                .distinct()
                .collect(Collectors.joining("; "));
    }

    /**
     * Copies a backup into {@code data}, and its tablespaces beside it. The options keep
     * pgBackRest's own configuration from writing elsewhere, or leaving data out.
     */
    public void restore(String label, int repository, Path data) throws IOException {
        restore(
                label,
                repository,
                data,
                List.of("--reset-tablespace-map", "--tablespace-map-all=" + data + "-tablespaces"));
    }

    /**
     * Restores with other options for tablespaces. Without any, they return to their locations,
     * which must be empty.
     */
    public void restore(String label, int repository, Path data, List<String> tablespaces)
            throws IOException {
        ProgramCall call =
                call(tablespaces)
                        .plus(
                                List.of(
                                        "--pg1-path=" + data,
                                        "--repo=" + repository,
                                        "--set=" + label,
                                        "--target-timeline=current",
                                        "--no-delta",
                                        "--no-link-all",
                                        "--reset-link-map",
                                        "--reset-db-include",
                                        "--reset-db-exclude",
                                        "--reset-recovery-option",
                                        "restore"));
        // a restore empties the spool directory and takes a lock, and a live server may use both
        try (ServerHome own = ServerHome.create("kumki-pgbackrest")) {
            run(
                    "restore",
                    call.with("PGBACKREST_SPOOL_PATH", own.path().toString())
                            .with("PGBACKREST_LOCK_PATH", own.path().toString())
                            .with(MarkedProcesses.OF_COPY.variable(), data.toString())
                            .within(BACKUP_LIMIT));
        }
    }

    /** The progress of the backup that runs on this host. Older versions report it only as text. */
    OptionalInt percentCopied() throws IOException {
        Matcher found = PERCENT.matcher(info("text"));
        return found.find()
                ? OptionalInt.of(Integer.parseInt(found.group(1)))
                : OptionalInt.empty();
    }

    private String info(String format) throws IOException {
        return longOutput("info", "--output=" + format);
    }

    String longOutput(String... arguments) throws IOException {
        // with a wrong passphrase, the error quotes random bytes
        return lines(List.of(arguments), lines -> lines.collect(Collectors.joining("\n")))
                .replaceAll("[\\p{Cc}\\x{FFFD}&&[^\\n]]", "");
    }

    /** Reads a command's output through a file, because a program's captured output is limited. */
    <T> T lines(List<String> arguments, Function<Stream<String>, T> reader) throws IOException {
        Path output = Files.createTempFile("kumki-backups", ".txt");
        try {
            run(
                    arguments.getFirst(),
                    ProgramCall.of(
                                    List.of(
                                            "/bin/sh",
                                            "-c",
                                            "exec \"$@\" >\"$0\"",
                                            output.toString()))
                            .plus(settings.program())
                            .plus(List.of("--log-level-stderr=error"))
                            .plus(arguments)
                            .idleAtMost(QUERY_LIMIT));
            // unlike Files.lines, this accepts bytes that aren't UTF-8
            try (BufferedReader text =
                    new BufferedReader(
                            new InputStreamReader(
                                    Files.newInputStream(output), StandardCharsets.UTF_8))) {
                return reader.apply(text.lines());
            }
        } finally {
            Files.delete(output);
        }
    }

    private static List<Stored> parse(JsonNode stanza, int repository) {
        int current =
                stanza.path("db")
                        .valueStream()
                        .filter(db -> db.path("repo-key").asInt() == repository)
                        .mapToInt(db -> db.path("id").asInt())
                        .max()
                        .orElse(0);
        return stanza.path("backup")
                .valueStream()
                .filter(backup -> backup.at("/database/repo-key").asInt() == repository)
                .filter(backup -> backup.at("/database/id").asInt() == current)
                .map(PgBackRest::stored)
                .toList();
    }

    private static Stored stored(JsonNode backup) {
        JsonNode lastSegment = backup.at("/archive/stop");
        return new Stored(
                backup.path("label").asText(),
                BackupType.valueOf(backup.path("type").asText().toUpperCase(Locale.ROOT)),
                Instant.ofEpochSecond(backup.at("/timestamp/start").asLong()),
                Instant.ofEpochSecond(backup.at("/timestamp/stop").asLong()),
                lastSegment.isTextual() ? WalSegment.parse(lastSegment.asText()).timeline() : 0,
                backup.at("/info/size").asLong(),
                backup.at("/info/repository/delta").asLong(),
                backup.path("error").asBoolean());
    }

    /** Switches the primary's WAL segment, and waits until it is in the repository. */
    void check(Source source) throws IOException {
        run("check", on(source).plus(List.of("check")));
    }

    /** The variable takes y and n in all versions, unlike the option. */
    private ProgramCall on(Source source) {
        return settings.standby().isEmpty()
                ? call(server())
                : call(server())
                        .with("PGBACKREST_BACKUP_STANDBY", source == Source.STANDBY ? "y" : "n");
    }

    /** Expires nothing. */
    void backup(BackupType type, Source source) throws IOException {

        ConfiguredRetention configured = new ConfiguredRetention(this);
        Retention own = configured.of("backup");
        boolean defaults = !own.isSet() && !configured.of("expire").isSet();
        run(
                "backup",
                on(source)
                        // pgBackRest warns if there is no retention
                        .plus(own.with(settings, defaults).options())
                        .plus(
                                List.of(
                                        "--start-fast",
                                        "--no-expire-auto",
                                        "--type=" + type,
                                        "backup"))
                        .within(BACKUP_LIMIT));
    }

    /** Deletes the backups and the WAL beyond the retention, unless {@code expire-auto} is off. */
    void expire() throws IOException {
        if (help("backup", "expire-auto")
                .lines()
                .noneMatch(line -> line.matches("current: (false|n)"))) {
            run(
                    "expire",
                    call(new ConfiguredRetention(this).expiryOptions())
                            .plus(List.of("expire"))
                            .within(BACKUP_LIMIT));
        }
    }

    String help(String command, String option) throws IOException {
        return run("help", call(List.of("help", command, option)));
    }

    private List<String> server() {
        PgConnections.Target local = PgConnections.Target.local(postgres, "backup");
        List<String> options =
                new ArrayList<>(
                        List.of(
                                "--pg1-path=" + postgres.files().dataDir().toAbsolutePath(),
                                "--pg1-port=" + local.port(),
                                "--pg1-database=" + local.database()));
        postgres.superuser().username().ifPresent(name -> options.add("--pg1-user=" + name));
        Stream.of(
                        postgres.parameters()
                                .getOrDefault("unix_socket_directories", local.hosts())
                                .split(",", -1))
                .map(String::strip)
                .filter(directory -> directory.startsWith("/"))
                .findFirst()
                .ifPresent(directory -> options.add("--pg1-socket-path=" + directory));
        return options;
    }

    private ProgramCall call(List<String> arguments) {
        int major = DataDirectories.major(postgres.files().dataDir());
        return ProgramCall.of(settings.program())
                .plus(arguments)
                .withoutClientSettings()
                .with("PGOPTIONS", SessionSettings.forSuperusersPrograms(major))
                .within(QUERY_LIMIT);
    }

    private String run(String command, ProgramCall call) throws IOException {
        ProgramRun run = Programs.run(PgBackRestOptions.fixed(call).cancelledBy(cancellation));
        Warnings.logFrom(run.output());
        if (!run.succeeded()) {
            String message = "pgbackrest " + command + " failed: " + run.summary();
            if (run.output().contains("unable to find primary cluster")
                    && "y".equals(call.environment().get("PGBACKREST_BACKUP_STANDBY"))) {
                message +=
                        " On a standby, pgBackRest's configuration must list the other members as pg2-host, pg3-host and so on";
            }
            if (run.output().contains("must be run on the repository host")) {
                message +=
                        " The agent runs pgBackRest only on the database host. Set backup.enabled to false, and schedule the backups on the repository host";
            }
            throw run.output().contains(LOCK_HINT) ? new Locked(message) : new IOException(message);
        }
        return run.stdout();
    }
}
