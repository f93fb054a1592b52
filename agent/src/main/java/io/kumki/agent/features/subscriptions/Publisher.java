package io.kumki.agent.features.subscriptions;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Lsn;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A subscription's slot at its publisher. It is read with {@code psql}, because only libpq uses a
 * connection string as the subscription's worker does.
 *
 * @param connection may hold a password, so {@link #toString} hides it
 */
record Publisher(String connection, String slot) {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    /** Short enough to try a few hosts within the limit. */
    private static final String CONNECT_SECONDS = "5";

    private static final Pattern URI = Pattern.compile("postgres(ql)?://");
    private static final Pattern URI_PASSWORD =
            Pattern.compile("^([a-z]+://[^:@/]*):([^@/]*)(?=@)|([?&])password=([^&]*)&?");
    private static final Pattern ANSWER = Pattern.compile("([0-9A-F]+/[0-9A-F]+)\\|([tf])");

    record Slot(Lsn confirmedLsn, boolean active) {}

    /** The password goes into the environment, because each local user can read a command line. */
    record Login(String connection, Optional<String> password) {
        @Override
        public String toString() {
            return "Login";
        }
    }

    /** Blocks. */
    Slot ask(PostgresConfig config) throws IOException {
        Login login = login();
        ProgramCall call =
                new PgPrograms(config::files)
                        .call(
                                "psql",
                                "-XwAt",
                                "--dbname=" + login.connection(),
                                "--command=SELECT confirmed_flush_lsn, active FROM pg_catalog.pg_replication_slots"
                                        + " WHERE slot_name OPERATOR(pg_catalog.=) "
                                        + Sql.literal(slot))
                        .with("PGCONNECT_TIMEOUT", CONNECT_SECONDS)
                        .within(LIMIT);
        ProgramRun run =
                Programs.run(login.password().map(it -> call.with("PGPASSWORD", it)).orElse(call));
        if (!run.succeeded()) {
            throw new IOException("psql " + run.summary());
        }
        Matcher answer = ANSWER.matcher(run.stdout().strip());
        if (!answer.matches()) {
            throw new IOException("its publisher has no logical slot " + slot);
        }
        return new Slot(Lsn.parse(answer.group(1)), answer.group(2).equals("t"));
    }

    Login login() throws IOException {
        Login login;
        try {
            login = URI.matcher(connection).lookingAt() ? ofUri() : ofPairs();
        } catch (IllegalArgumentException _) {
            // the cause may quote the password
            throw new IOException("its connection string can't be read");
        }
        if (login.connection().isBlank() || login.connection().contains("password=")) {
            throw new IOException(
                    "its connection string is missing, or has a secret that psql would show to all local users");
        }
        return login;
    }

    private Login ofPairs() {
        ConnInfo pairs = ConnInfo.parse(connection);
        return new Login(pairs.without("password").text(), pairs.get("password"));
    }

    private Login ofUri() {
        Matcher found = URI_PASSWORD.matcher(connection);
        if (!found.find()) {
            return new Login(connection, Optional.empty());
        }
        int kept = found.group(1) == null ? 3 : 1;
        String password = found.group(kept + 1).replace("+", "%2B");
        return new Login(
                found.replaceFirst("$" + kept).replaceFirst("[?&]$", ""),
                Optional.of(URLDecoder.decode(password, StandardCharsets.UTF_8)));
    }

    @Override
    public String toString() {
        return "Publisher[" + slot + "]";
    }
}
