package io.kumki.agent.pooler;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.AtomicFiles;
import io.kumki.agent.postgres.files.ForeignText;
import io.kumki.agent.postgres.settings.HeldOffAccess;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files that both ports use in line with the configuration and the local server:
 * settings, access rules and the login role. They outlive the agent, so a pooler works while its
 * server is down. Calls block, and must not overlap.
 */
final class SharedFiles {

    /** Written last. */
    static final String SETTINGS = "settings.ini";

    private static final Logger LOG = LoggerFactory.getLogger(SharedFiles.class);

    /** How soon a database that wasn't made from {@code template1} gets the login function. */
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private static final Duration AFTER_CHANGE = Duration.ofSeconds(2);
    private static final Duration QUERY_LIMIT = Duration.ofSeconds(10);

    /**
     * Without the reset, a client would get the settings and named statements of the one before it.
     * Idle connections count towards {@code max_connections}, and block {@code DROP DATABASE}.
     */
    private static final String DEFAULTS =
            """
            server_reset_query = DISCARD ALL
            server_reset_query_always = 1
            server_idle_timeout = 20
            client_login_timeout = 300
            server_connect_timeout = 3
            tcp_user_timeout = 30000
            tcp_keepidle = 10
            tcp_keepintvl = 5
            dns_max_ttl = 2
            dns_nxdomain_ttl = 1
            ignore_startup_parameters = extra_float_digits
            log_connections = 0
            log_disconnections = 0
            log_stats = 0
            """;

    /**
     * @param serverStart empty unless the local server can be asked
     * @param writable whether this member may change the catalog
     * @param reserve whether the server stays stopped after a major upgrade, with its own files
     */
    record Inputs(
            PoolerSettings settings,
            PostgresConfig postgres,
            Optional<String> serverStart,
            boolean writable,
            boolean reserve) {}

    /**
     * @param number changes whenever a file does
     * @param complete whether this agent has written all files. Those of an earlier one may be long
     *     out of date
     */
    record Revision(int number, boolean complete) {}

    private final Path directory;
    private final Problems problems;
    private final Optional<String> lastResortSecret;
    private final Map<String, String> written = new HashMap<>();
    private final Map<String, String> server = new HashMap<>();
    private Optional<Inputs> last = Optional.empty();
    private Deadline nextQuery = Deadline.in(Duration.ZERO);
    private @Nullable PgBouncerProgram program;
    private @Nullable LoginRole role;
    private List<String> translated = List.of();
    private List<String> configured = List.of();
    private int revision;

    /**
     * @param lastResortSecret for one server without etcd, which needn't have any password
     */
    SharedFiles(Path directory, Problems problems, Optional<String> lastResortSecret) {
        this.directory = directory;
        this.problems = problems;
        this.lastResortSecret = lastResortSecret;
    }

    Revision update(Inputs in) {
        problems.attempt(
                "settings",
                () -> {
                    if (Files.notExists(directory.resolve(SETTINGS))) {
                        written.clear();
                        translated = List.of();
                    }
                    PgBouncerProgram installed = program(in.settings());
                    boolean changed = !last.equals(Optional.of(in));
                    LoginRole login = role == null || changed ? new LoginRole(secret(in)) : role;
                    role = login;
                    last = Optional.of(in);
                    if (in.serverStart().isPresent() && (changed || nextQuery.passed())) {
                        // the server may not have loaded a changed configuration yet
                        nextQuery = Deadline.in(AFTER_CHANGE);
                        if (problems.attempt("server", () -> query(in, installed, login))
                                && !changed) {
                            nextQuery = Deadline.in(INTERVAL);
                        }
                    }
                    write("users.txt", login.authFile());
                    problems.attempt("pg_hba", () -> writeRules(in));
                    if (in.serverStart().isPresent()
                            && !server.isEmpty()
                            && written.containsKey("hba.conf")) {
                        String settings = settings(in, installed);
                        if (!settings.equals(written.get(SETTINGS))) {
                            installed.check(settings, directory.resolve("check.ini"));
                            write(SETTINGS, settings);
                        }
                    }
                });
        return new Revision(revision, written.containsKey(SETTINGS));
    }

    private PgBouncerProgram program(PoolerSettings settings) throws IOException {
        if (program == null || !program.path().equals(settings.program())) {
            program = PgBouncerProgram.at(settings.program());
            if (!program.hasPreparedStatements() && settings.sharesSessions()) {
                LOG.warn(
                        "with this PgBouncer, drivers that name their prepared statements get errors; install 1.21 or newer from Debian 13 or PostgreSQL's own package repository, or see docs/pooler.md");
            }
        }
        return program;
    }

    private String secret(Inputs in) throws IOException {
        return in.settings()
                .authPassword()
                .or(in.postgres().replication()::password)
                .or(in.postgres().superuser()::password)
                .or(() -> lastResortSecret)
                .orElseThrow(() ->
                        new IOException(
                                "pgbouncer.auth_password is missing, and postgresql.authentication has no password; set the same one on all members"));
    }

    private void query(Inputs in, PgBouncerProgram installed, LoginRole login) throws SQLException {
        try (Connection connection =
                PgConnections.open(
                        PgConnections.Target.local(in.postgres(), "pooler"), QUERY_LIMIT)) {
            PgConnections.rows(
                            connection,
                            "SELECT name, setting FROM pg_settings WHERE name = 'hba_file' OR name LIKE 'ssl%'")
                    .forEach(row -> server.put(row.get(0).orElseThrow(), row.get(1).orElse("")));
            problems.list(
                    "some databases lack the pooler's login function",
                    in.writable()
                            ? login.install(connection, in.postgres(), installed)
                            : List.of());
        }
    }

    /** While the server is down, its file may be outdated or another member's. */
    private void writeRules(Inputs in) throws IOException {
        String file = server.get("hba_file");
        List<String> lines;
        if ((in.serverStart().isPresent() || in.reserve()) && file != null) {
            lines = ForeignText.read(Path.of(file)).lines().toList();
        } else if (in.postgres().pgHba().equals(configured)
                || in.postgres().parameters().containsKey("hba_file")) {
            return;
        } else {
            lines = in.postgres().pgHba();
        }
        configured = in.postgres().pgHba();
        if (!lines.isEmpty() && !lines.equals(translated) && !HeldOffAccess.narrowed(lines)) {
            AccessRules rules = new AccessRules(lines);
            write("hba.conf", rules.text());
            translated = lines;
            problems.list(
                    "PgBouncer can't check some pg_hba rules, so it refuses the clients that depend on them",
                    rules.untranslated());
        }
    }

    private String settings(Inputs in, PgBouncerProgram installed) {
        Map<String, String> values = new TreeMap<>(WaitLimits.AROUND_A_CHANGE);
        values.put("auth_type", "hba");
        values.put("auth_hba_file", directory.resolve("hba.conf").toString());
        values.put("auth_file", directory.resolve("users.txt").toString());
        values.put("auth_query", LoginRole.QUERY);
        if (installed.hasAuthDatabase()) {
            values.put("auth_dbname", in.postgres().listen().database());
        }
        if (installed.hasPreparedStatements()) {
            values.put("max_prepared_statements", "200");
        }
        putTls(values, in.postgres());
        values.putAll(in.settings().parameters());
        StringBuilder text = new StringBuilder(DEFAULTS);
        for (Map.Entry<String, String> value : values.entrySet()) {
            text.append(value.getKey()).append(" = ").append(value.getValue()).append('\n');
            if (value.getKey().contains("_tls_") && value.getKey().endsWith("_file")) {
                // a renewed certificate changes the text, which causes a reload
                text.append("; of ")
                        .append(Path.of(value.getValue()).toFile().lastModified())
                        .append('\n');
            }
        }
        return text.toString();
    }

    /** Clients get the server's certificate. The primary is verified as a standby verifies it. */
    private void putTls(Map<String, String> values, PostgresConfig postgres) {
        if ("on".equals(server.get("ssl"))) {
            Path data = postgres.files().dataDir().toAbsolutePath();
            values.put("client_tls_sslmode", "prefer");
            values.put(
                    "client_tls_cert_file",
                    data.resolve(server.getOrDefault("ssl_cert_file", "")).toString());
            values.put(
                    "client_tls_key_file",
                    data.resolve(server.getOrDefault("ssl_key_file", "")).toString());
            // Without this file, each reload reads all of the system's CAs while clients wait.
            String authority =
                    server.getOrDefault("ssl_ca_file", "").isEmpty()
                            ? "ssl_cert_file"
                            : "ssl_ca_file";
            values.put(
                    "client_tls_ca_file",
                    data.resolve(server.getOrDefault(authority, "")).toString());
            if ("TLSv1.3".equals(server.get("ssl_min_protocol_version"))) {
                values.put("client_tls_protocols", "tlsv1.3");
            }
        }
        Map<String, String> options = postgres.replication().options();
        values.put("server_tls_sslmode", options.getOrDefault("sslmode", "prefer"));
        Optional.ofNullable(options.get("sslrootcert"))
                .filter(file -> !file.equals("system"))
                .ifPresent(file ->
                        values.put(
                                "server_tls_ca_file", Path.of(file).toAbsolutePath().toString()));
    }

    private void write(String name, String text) throws IOException {
        if (!text.equals(written.get(name))) {
            Files.createDirectories(directory);
            revision +=
                    AtomicFiles.replace(directory.resolve(name), text, AtomicFiles.Access.OWNER)
                            ? 1
                            : 0;
            written.put(name, text);
        }
    }

    /**
     * Whether {@link #secret} comes from a role with two passwords, of which either may be in
     * force.
     */
    static boolean secretUndecided(
            Optional<String> authPassword,
            PostgresConfig.Credentials replication,
            PostgresConfig.Credentials superuser) {
        return authPassword.isEmpty()
                && (replication.password().isPresent() ? replication : superuser)
                        .has(PasswordPair.InForce.UNKNOWN);
    }
}
