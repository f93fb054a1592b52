package io.kumki.agent.features.backup.verify;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.sql.CatalogName;
import io.kumki.common.sql.SessionSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Checks the data on the restored server. Calls block, and return what is wrong with it. */
record DataChecks(Scratch scratch, ServerHome home, Cancellation cancellation) {

    private static final int FIRST_WITH_AMCHECK = 14;
    private static final Duration AMCHECK_LIMIT = Duration.ofDays(3);
    private static final Duration QUERY_LIMIT = Duration.ofHours(1);
    private static final int MOST_QUOTED = 500;
    private static final Pattern NO_EXTENSION =
            Pattern.compile("\"amcheck\" is not available|amcheck\\.control");

    boolean hasAmcheck() {
        return DataDirectories.major(scratch.data()) >= FIRST_WITH_AMCHECK;
    }

    /**
     * The settings keep event triggers and Citus from passing the new extension on to live servers.
     */
    Optional<String> amcheck() throws CannotVerify {
        ProgramRun run =
                run(
                        call(
                                        "pg_amcheck",
                                        "-c session_replication_role=replica -c citus.enable_ddl_propagation=off")
                                .plus(List.of("--all", "--install-missing", "--on-error-stop"))
                                .within(AMCHECK_LIMIT));
        if (run.succeeded()) {
            return Optional.empty();
        }
        if (NO_EXTENSION.matcher(run.stderr()).find()) {
            throw new CannotVerify(
                    "the extension amcheck is missing; install PostgreSQL's contrib package");
        }
        return Optional.of(
                "pg_amcheck failed: "
                        + (run.stdout().isBlank() ? run.summary() : quoted(run.output())));
    }

    Optional<String> query(String sql, String database) throws CannotVerify {
        ProgramRun run =
                run(
                        in(database, call("psql", "-c default_transaction_read_only=on"))
                                .plus(
                                        List.of(
                                                "--no-psqlrc",
                                                "--quiet",
                                                "--no-align",
                                                "--tuples-only",
                                                "--pset=null=NULL",
                                                "--command=" + sql))
                                .with("PGCLIENTENCODING", "UTF8")
                                .within(QUERY_LIMIT));
        if (!run.succeeded()) {
            return Optional.of(
                    "backup.verify.query failed in the database "
                            + database
                            + ": "
                            + run.summary());
        }
        String answer = run.stdout().strip();
        return answer.equals("t")
                ? Optional.empty()
                : Optional.of(
                        "backup.verify.query must return one true value, but returned "
                                + (answer.isEmpty() ? "nothing" : quoted(answer)));
    }

    private ProgramCall in(String database, ProgramCall call) throws CannotVerify {
        PostgresConfig postgres = scratch.postgres();
        Optional<String> superuser = postgres.superuser().username();
        String first = postgres.listen().database();
        try {
            return CatalogName.give(
                    call, home.target(scratch.data(), superuser, first, "verification"), database);
        } catch (IOException e) {
            throw new CannotVerify(String.valueOf(e.getMessage()));
        }
    }

    private ProgramCall call(String program, String options) {
        PostgresConfig postgres = scratch.postgres();
        return new PgPrograms(postgres::files)
                .call(
                        program,
                        "--host=" + home.path(),
                        "--port=" + ServerHome.PORT,
                        "--no-password")
                .plus(
                        postgres.superuser().username().map(name -> "--username=" + name).stream()
                                .toList())
                .with(
                        "PGOPTIONS",
                        SessionSettings.forSuperusersPrograms(DataDirectories.major(scratch.data()))
                                // a database or role may have its own language
                                + " -c lc_messages=C "
                                + options);
    }

    private ProgramRun run(ProgramCall call) throws CannotVerify {
        ProgramRun run = Programs.run(scratch.marked(call).cancelledBy(cancellation));
        if (run.ending() != ProgramRun.Ending.EXITED) {
            throw new CannotVerify(call.command().getFirst() + ": " + run.summary());
        }
        return run;
    }

    private static String quoted(String output) {
        String line = output.replaceAll("\\s+", " ");
        return line.length() > MOST_QUOTED ? line.substring(0, MOST_QUOTED) + "…" : line;
    }
}
