package io.kumki.agent.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.agent.backup.Schedule.Backup;
import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.sql.PgConnections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Calls pgBackRest for the local server. Calls block; a failure has pgBackRest's own message. */
record PgBackRest(BackupSettings settings, PostgresConfig postgres, Cancellation cancellation) {

    private static final Duration QUERY_LIMIT = Duration.ofMinutes(5);
    private static final Duration BACKUP_LIMIT = Duration.ofDays(3);
    private static final int KEEP_FULL = 2;
    private static final int KEEP_DIFFERENTIAL = 6;

    /** Does nothing if the stanza exists. Fails if it belongs to another cluster. */
    void createStanza() throws IOException {
        run("stanza-create", call(server()).plus(List.of("stanza-create")));
    }

    /** The backups of the stanza's current database: those from before an upgrade don't count. */
    List<Backup> list() throws IOException {
        // the captured output of a program is limited, and this one grows with every backup
        Path output = Files.createTempFile("kumki-backups", ".json");
        try {
            run(
                    "info",
                    ProgramCall.of(
                                    List.of(
                                            "/bin/sh",
                                            "-c",
                                            "exec \"$@\" >\"$0\"",
                                            output.toString()))
                            .plus(settings.program())
                            .plus(
                                    List.of(
                                            "--log-level-console=off",
                                            "--log-level-stderr=error",
                                            "--output=json",
                                            "info"))
                            .within(QUERY_LIMIT));
            return parse(new ObjectMapper().readTree(output.toFile()).path(0));
        } finally {
            Files.delete(output);
        }
    }

    private static List<Backup> parse(JsonNode stanza) throws IOException {
        // 2: no backup yet; 4: several repositories differ. An unreadable one isn't an empty one.
        if (!List.of(0, 2, 4).contains(stanza.at("/status/code").asInt(-1))) {
            throw new IOException(
                    "pgbackrest info reports: " + stanza.at("/status/message").asText());
        }
        Map<Integer, Integer> current = new HashMap<>();
        stanza.path("db")
                .forEach(db ->
                        current.merge(
                                db.path("repo-key").asInt(), db.path("id").asInt(), Math::max));
        List<Backup> backups = new ArrayList<>();
        for (JsonNode backup : stanza.path("backup")) {
            if (backup.at("/database/id").asInt()
                    == current.getOrDefault(backup.at("/database/repo-key").asInt(), 0)) {
                backups.add(
                        new Backup(
                                Schedule.Type.valueOf(
                                        backup.path("type").asText().toUpperCase(Locale.ROOT)),
                                Instant.ofEpochSecond(backup.at("/timestamp/start").asLong()),
                                Instant.ofEpochSecond(backup.at("/timestamp/stop").asLong())));
            }
        }
        return backups;
    }

    /** pgBackRest expires old backups only after the new one is complete. */
    void backup(Schedule.Type type) throws IOException {
        run(
                "backup",
                call(server())
                        .plus(retention())
                        .plus(
                                List.of(
                                        "--start-fast",
                                        "--type=" + type.name().toLowerCase(Locale.ROOT),
                                        "backup"))
                        .within(BACKUP_LIMIT));
    }

    /** The defaults must never expire backups that pgBackRest's own settings keep. */
    private List<String> retention() throws IOException {
        boolean own = isSet("repo-retention-full") || isSet("repo-retention-diff");
        List<String> options = new ArrayList<>();
        if (!own || settings.full().keep().isPresent()) {
            options.add("--repo1-retention-full-type=count");
            options.add("--repo1-retention-full=" + settings.full().keep().orElse(KEEP_FULL));
        }
        if (!own || settings.differential().keep().isPresent()) {
            options.add(
                    "--repo1-retention-diff="
                            + settings.differential().keep().orElse(KEEP_DIFFERENTIAL));
        }
        return options;
    }

    private boolean isSet(String option) throws IOException {
        return run("help", call(List.of("help", "backup", option)))
                .lines()
                .anyMatch(line -> line.startsWith("current"));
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
        return ProgramCall.of(settings.program()).plus(arguments).within(QUERY_LIMIT);
    }

    private String run(String command, ProgramCall call) throws IOException {
        ProgramRun run = Programs.run(call.cancelledBy(cancellation));
        if (!run.succeeded()) {
            throw new IOException("pgbackrest " + command + " failed: " + run.summary());
        }
        return run.stdout();
    }
}
