package io.kumki.agent.features.dump;

import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.programs.RepeatedStep;
import io.kumki.common.sql.Sql;
import io.kumki.ha.slots.LogicalSlots;
import io.kumki.restapi.DumpControl;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a dump into a new database on the primary, and then gives it the wanted name in one
 * transaction. A database that had this name is renamed, never dropped. An incomplete load leaves
 * at most {@link #UNFINISHED}, which the next load removes. Calls block.
 */
record DumpLoad(
        DumpServer primary,
        Path file,
        String database,
        DumpControl.OnError onError,
        Cancellation cancellation) {
    static final String UNFINISHED = "kumki_unfinished_load";

    /** The start of a replaced database's name. */
    static final String REPLACED = LogicalSlots.REPLACED_DATABASE;

    private static final Logger LOG = LoggerFactory.getLogger(DumpLoad.class);
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMddHHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** Comments and quoted texts are matched so that they are skipped. */
    private static final Pattern NAMES =
            Pattern.compile(
                    "(?md)--.*|'[^']*'|\"[^\"]*\"|^(\\\\connect) .*|\\b(DATABASE) (?:(?:\"[^\"]*\")+|\\w+)");

    /** Returns the result, for the operator. */
    String run(Instant now) throws IOException, SQLException {
        if (!Files.isRegularFile(file)) {
            throw new IOException("there is no file " + file + "; see kumkictl dump list");
        }
        try (Connection connection = primary.connect()) {
            if (!DumpServer.column(
                            connection,
                            "SELECT pg_try_advisory_lock(hashtextextended('"
                                    + UNFINISHED
                                    + "', 0))")
                    .contains("t")) {
                throw new IOException("another member is loading a dump; try again later");
            }
            dropUnfinished(connection);
            Optional<ReplacedDatabase> old =
                    oid(connection, database).map(oid -> new ReplacedDatabase(database, oid));
            if (old.isPresent()) {
                old.get().requireReplaceable(connection);
            }
            try (CronEntries cron = CronEntries.of(this)) {
                DumpContent content = new DumpContent(this, cron.listOthers());
                if (onError == DumpControl.OnError.STOP) {
                    create(old.isPresent());
                    content.trySchema();
                    dropUnfinished(connection);
                }
                create(old.isPresent());
                String skipped = content.restore();
                run("psql", UNFINISHED, "--no-psqlrc", "--command=ANALYZE");
                String loaded = "Loaded " + file.getFileName() + " into " + database + ".";
                if (old.isEmpty()) {
                    commit(rename(UNFINISHED, database));
                    return loaded + cron.restore(connection) + skipped;
                }
                String slots = old.get().slots(connection);
                return loaded
                        + " The previous database is now "
                        + exchange(connection, old.get().oid(), now)
                        + ". Drop it when you no longer need it."
                        + slots
                        + cron.restore(connection)
                        + skipped;
            } finally {
                cleanUp(connection);
            }
        }
    }

    /**
     * With the owner, grants, encoding and settings of the replaced database, or else of the dump.
     */
    private void create(boolean replaces) throws IOException {
        Path work = workDirectory();
        Path model = work.resolve("model");
        Path script = work.resolve("create.sql");
        try {
            if (replaces) {
                dumpModel(model);
            }
            // no schema has this name, so only the statements about the database itself remain
            DumpServer.require(
                    "pg_restore",
                    Programs.run(
                            primary.call(
                                            "pg_restore",
                                            "--create",
                                            "--schema-only",
                                            "--schema=pg_none",
                                            "--file=" + script,
                                            (replaces ? model : file).toString())
                                    .cancelledBy(cancellation)));
            // Latin-1 keeps the bytes of any encoding
            Files.writeString(
                    script,
                    forUnfinished(Files.readString(script, StandardCharsets.ISO_8859_1)),
                    StandardCharsets.ISO_8859_1);
            run(
                    "psql",
                    primary.target().database(),
                    "--no-psqlrc",
                    "--set=ON_ERROR_STOP=1",
                    "--file=" + script);
        } finally {
            for (Path path : List.of(model, script, work)) {
                Files.deleteIfExists(path);
            }
        }
    }

    private void dumpModel(Path model) throws IOException {
        try {
            run(
                    "pg_dump",
                    database,
                    "--format=custom",
                    "--schema-only",
                    "--exclude-schema=*",
                    "--no-sync",
                    "--file=" + model);
        } catch (IOException e) {
            throw cancellation.cancelled()
                    ? e
                    : new IOException(
                            "can't copy the owner, grants and settings of %s: %s. %s"
                                    .formatted(
                                            database,
                                            e.getMessage(),
                                            ReplacedDatabase.withoutIt(database)),
                            e);
        }
    }

    /** Replaces the database's name, because {@code pg_restore --create} has no option for that. */
    static String forUnfinished(String script) {
        return NAMES.matcher(script)
                .replaceAll(match ->
                        match.group(1) == null && match.group(2) == null
                                ? "$0"
                                : "$1$2 " + UNFINISHED);
    }

    /** A rename blocks new sessions, and waits 5 s for the others to end. */
    private String exchange(Connection connection, String oldOid, Instant now)
            throws SQLException, IOException {
        // the cast shortens a long name
        String kept =
                DumpServer.column(
                                connection,
                                "SELECT "
                                        + Sql.literal(REPLACED + TIME.format(now) + "_" + database)
                                        + "::name")
                        .getFirst();
        try (RepeatedStep _ =
                new RepeatedStep(
                        () -> endSessions(connection, oldOid),
                        e ->
                                LOG.atWarn()
                                        .addKeyValue("error", e.getMessage())
                                        .log(
                                                "can't end the sessions of the database that a dump replaces"))) {
            commit(rename(database, kept) + "; " + rename(UNFINISHED, database));
        } catch (SQLException e) {
            String spare = "kumki_loaded_" + TIME.format(now);
            commit(rename(UNFINISHED, spare));
            throw new IOException(
                    database
                            + " is unchanged, because it can't be renamed: "
                            + e.getMessage()
                            + ". The dump's data is in "
                            + spare
                            + ". Rename the databases yourself, or drop that one",
                    e);
        }
        return kept;
    }

    private void commit(String renames) throws SQLException, IOException {
        if (cancellation.cancelled()) {
            throw new IOException("the load was cancelled");
        }
        try (Connection connection = primary.connect()) {
            Sql.execute(
                    connection,
                    "RESET synchronous_commit"); // waits for standbys like a user's commit
            connection.setAutoCommit(false);
            Sql.execute(connection, renames);
            try {
                connection.commit();
            } catch (SQLException e) {
                throw new IOException(
                        "the last step wasn't confirmed, so check whether "
                                + database
                                + " has the dump's data: "
                                + e.getMessage(),
                        e);
            }
        }
    }

    private static String rename(String from, String to) {
        return "ALTER DATABASE " + Sql.identifier(from) + " RENAME TO " + Sql.identifier(to);
    }

    private void cleanUp(Connection connection) {
        try {
            dropUnfinished(connection);
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("the database kumki_unfinished_load may be left; the next load drops it");
        }
    }

    private void dropUnfinished(Connection connection) throws SQLException {
        Optional<String> oid = oid(connection, UNFINISHED);
        if (oid.isPresent()) {
            endSessions(connection, oid.get());
            dropSubscriptions(connection, oid.get());
            if (DumpServer.column(
                            connection,
                            "SELECT datistemplate FROM pg_database WHERE oid = " + oid.get())
                    .contains("t")) {
                Sql.execute(connection, "ALTER DATABASE " + UNFINISHED + " IS_TEMPLATE false");
            }
            Sql.execute(connection, "DROP DATABASE " + UNFINISHED);
        }
    }

    /**
     * Subscriptions prevent the drop of their database. Their slots at the publisher belong to the
     * real subscriber, and must stay.
     */
    private void dropSubscriptions(Connection connection, String oid) throws SQLException {
        for (String name :
                DumpServer.column(
                        connection, "SELECT subname FROM pg_subscription WHERE subdbid = " + oid)) {
            try (Connection inside = primary.in(UNFINISHED).connect()) {
                String subscription = "SUBSCRIPTION " + Sql.identifier(name);
                Sql.execute(inside, "ALTER " + subscription + " DISABLE");
                Sql.execute(inside, "ALTER " + subscription + " SET (slot_name = NONE)");
                Sql.execute(inside, "DROP " + subscription);
            }
        }
    }

    /**
     * This also ends the sessions in the new database, such as an extension's workers, until it has
     * its final name.
     */
    private static void endSessions(Connection connection, String oid) throws SQLException {
        Sql.execute(
                connection,
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid = "
                        + oid
                        + " OR datname = '"
                        + UNFINISHED
                        + "'");
    }

    private static Optional<String> oid(Connection connection, String name) throws SQLException {
        return DumpServer.column(
                        connection,
                        "SELECT oid FROM pg_database WHERE datname = " + Sql.literal(name))
                .stream()
                .findFirst();
    }

    void run(String program, String in, String... arguments) throws IOException {
        DumpServer.require(
                program,
                primary.run(in, primary.call(program, arguments).cancelledBy(cancellation)));
    }

    Path workDirectory() throws IOException {
        return Files.createTempDirectory(
                primary.config().files().pgpass().toAbsolutePath().resolveSibling("."),
                KumkiFile.LOAD.text());
    }
}
