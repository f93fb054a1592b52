package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.Deadline;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import io.kumki.common.sql.Sql;
import io.kumki.common.tls.PemFile;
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
import java.util.Set;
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

    static final String HBA_PROBLEM =
            "PgBouncer can't check some pg_hba rules, so it refuses the clients that depend on them";

    private static final Logger LOG = LoggerFactory.getLogger(SharedFiles.class);

    /** How soon a database that wasn't made from {@code template1} gets the login function. */
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    /** How soon a revoked privilege or a changed group counts. */
    private static final Duration PRIVILEGES_INTERVAL = Duration.ofSeconds(10);

    /** How long an earlier agent's access rules stay while the groups can't be read. */
    private static final Duration EARLIER_RULES_LIMIT = Duration.ofMinutes(1);

    /** Compares with the connections that ordinary roles may have. */
    private static final String NEARLY_FULL =
            """
            SELECT 1 FROM pg_stat_activity WHERE backend_type = 'client backend'
            HAVING count(*) >= 0.9 * (current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int)
            """;

    private static final Duration AFTER_CHANGE = Duration.ofSeconds(2);
    private static final Duration QUERY_LIMIT = Duration.ofSeconds(10);

    /**
     * Without the reset, a client would get the settings and named statements of the one before it.
     * Idle connections count towards {@code max_connections}, and block {@code DROP DATABASE}. A
     * {@code tcp_user_timeout} would end a {@code COPY} that waits for a lock. Logins and
     * keepalives outlast a held primary and a short blackout.
     */
    private static final String DEFAULTS =
            """
            server_reset_query_always = 1
            server_idle_timeout = 20
            client_login_timeout = 300
            server_connect_timeout = 15
            tcp_keepidle = 10
            tcp_keepintvl = 5
            tcp_keepcnt = 4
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
            boolean reserve) {

        Inputs with(PoolerSettings other) {
            return new Inputs(other, postgres, serverStart, writable, reserve);
        }
    }

    /**
     * @param number changes whenever a file does
     * @param complete whether this agent has written all files. The files of an earlier agent may
     *     be long out of date
     * @param renewals grows when the pools must replace their server connections
     */
    record Revision(int number, boolean complete, int renewals) {}

    /**
     * @param primary empty unless it serves
     * @param pools those that have server connections
     */
    record Usage(Optional<Target> primary, Set<Privileges.Pool> pools) {}

    private final Path directory;
    private final Problems problems;
    private final Optional<String> lastResortSecret;
    private final Map<String, String> written = new HashMap<>();
    private final PoolerParameters server = new PoolerParameters();
    private final RulesInForce rules;
    private final PoolerVersions versions;
    private Optional<Inputs> last = Optional.empty();
    private Deadline nextQuery = Deadline.in(Duration.ZERO);
    private volatile @Nullable PgBouncerProgram program;
    private @Nullable LoginRole role;
    private List<String> translated = List.of();
    private Map<String, List<String>> members = Map.of();
    private Deadline nextPrivileges = Deadline.in(Duration.ZERO);
    private int renewals;
    private boolean failedBefore;
    private Deadline patience = Deadline.in(Duration.ZERO);
    private int revision;

    /**
     * @param lastResortSecret for one server without etcd, which needn't have any password
     */
    SharedFiles(Path directory, Problems problems, Optional<String> lastResortSecret) {
        this.directory = directory;
        this.problems = problems;
        this.rules = new RulesInForce(directory.resolve("pg_hba.loaded"));
        this.versions = new PoolerVersions(directory);
        this.lastResortSecret = lastResortSecret;
    }

    Revision update(Inputs in, Usage usage) {
        problems.attempt("settings", () -> writeAll(in, usage));
        return revision();
    }

    Revision revision() {
        return new Revision(revision, written.containsKey(SETTINGS), renewals);
    }

    /** On any thread. */
    Optional<PgBouncerProgram> installed() {
        return Optional.ofNullable(program);
    }

    static Connection connect(PostgresConfig postgres) throws SQLException {
        return PgConnections.open(PgConnections.Target.local(postgres, "pooler"), QUERY_LIMIT);
    }

    /** As PgBouncer does, for a member whose own server can't be asked. */
    Connection connectTo(Target primary, Inputs in) throws IOException, SQLException {
        return new LoginRole(secret(in)).connect(primary, in.postgres(), QUERY_LIMIT);
    }

    private void writeAll(Inputs in, Usage usage) throws IOException {
        if (Files.notExists(directory.resolve(SETTINGS))) {
            written.clear();
            translated = List.of();
        }
        PoolerVersions.Range range = versions.of(in.settings().program());
        PgBouncerProgram installed = range.oldest();
        boolean changed = !last.equals(Optional.of(in)) || !installed.equals(program);
        program = installed;
        LoginRole login = role == null || changed ? new LoginRole(secret(in)) : role;
        role = login;
        last = Optional.of(in);
        boolean runs = in.serverStart().isPresent();
        if (runs && (changed || nextQuery.passed())) {
            // the server may not have loaded a changed configuration yet
            nextQuery = Deadline.in(AFTER_CHANGE);
            if (problems.attempt("server", () -> query(in, installed, login)) && !changed) {
                nextQuery = Deadline.in(INTERVAL);
            }
        } else if (!runs && usage.primary().isPresent()) {
            server.readFilesIfUnknown(in.postgres());
        }
        write("users.txt", login.authFile());
        problems.attempt("pg_hba", () -> readRules(in));
        if (usage.primary().isPresent()
                && (nextPrivileges.passed() || !rules.lines().equals(translated))) {
            nextPrivileges = Deadline.in(PRIVILEGES_INTERVAL);
            checkPrimary(in, usage, login);
        }
        writeRules(usage);
        if ((runs || in.reserve() || !written.containsKey(SETTINGS))
                && server.hbaFile().isPresent()
                && written.containsKey("hba.conf")) {
            writeSettings(in, range);
        }
    }

    private void writeSettings(Inputs in, PoolerVersions.Range range) throws IOException {
        String settings = settings(in, range);
        if (settings.equals(written.get(SETTINGS))) {
            return;
        }
        Path file = directory.resolve(SETTINGS);
        range.oldest().check(settings, directory.resolve("check.ini"));
        String reset = SessionReset.query(range.newest());
        // under another reset, a connection may have lost a value that PgBouncer assumes it has
        if (settings.contains(reset)
                && Files.exists(file)
                && !Files.readString(file).contains(reset)) {
            renewals++;
        }
        write(SETTINGS, settings);
        SessionReset.warn(range, server.major(), in.settings());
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
        try (Connection connection = connect(in.postgres())) {
            server.query(connection);
            problems.list(
                    "some databases lack the pooler's login function",
                    in.writable()
                            ? login.install(connection, in.postgres(), installed)
                            : List.of());
        }
    }

    private void checkPrimary(Inputs in, Usage usage, LoginRole login) {
        problems.attempt(
                "connections",
                () -> {
                    if (in.serverStart().isPresent()) {
                        checkConnections(in.postgres());
                    }
                });
        List<String> failures = List.of();
        try {
            Privileges now =
                    Privileges.read(
                            usage.primary().orElseThrow(),
                            login,
                            in.postgres(),
                            PoolerAccessRules.groups(rules.lines()),
                            usage.pools());
            if (now.revoked()) {
                LOG.info(
                        "a role may no longer connect to its database, so the pooler replaces its server connections");
                renewals++;
            }
            if (!members.equals(now.members())) {
                members = now.members();
                translated = List.of();
            }
        } catch (SQLException e) {
            failures = List.of(String.valueOf(e.getMessage()));
        }
        // one failure is usual in a change of the primary or of the passwords
        problems.list(
                "the role kumki_pooler can't read groups and privileges from the primary",
                failedBefore ? failures : List.of());
        if (!failedBefore) {
            patience = Deadline.in(EARLIER_RULES_LIMIT);
        }
        failedBefore = !failures.isEmpty();
    }

    private static void checkConnections(PostgresConfig postgres) throws SQLException {
        try (Connection connection = connect(postgres)) {
            if (Sql.exists(connection, NEARLY_FULL)) {
                throw new SQLException(
                        "nearly all of max_connections are in use; raise it, or lower pgbouncer.default_pool_size");
            }
        }
    }

    private void readRules(Inputs in) throws IOException, SQLException {
        Optional<Path> file = server.hbaFile();
        // clients reach the leader, so a standby's own rules must not admit them
        if (!in.postgres().hasLeadersOwnRules()
                && in.serverStart().isPresent()
                && file.isPresent()) {
            rules.ofRunningServer(in.postgres(), file.get());
        } else {
            rules.ofStoppedServer(in.postgres(), file, in.reserve());
        }
    }

    private void writeRules(Usage usage) throws IOException {
        List<String> lines = rules.lines();
        if (lines.equals(translated)) {
            return;
        }
        // an earlier agent's file has the groups' members, which this one can't read yet
        if ((usage.primary().isEmpty() || failedBefore && !patience.passed())
                && !written.containsKey("hba.conf")
                && Files.exists(directory.resolve("hba.conf"))
                && !PoolerAccessRules.groups(lines).isEmpty()) {
            return;
        }
        PoolerAccessRules translation = new PoolerAccessRules(lines, members);
        write("hba.conf", translation.text());
        translated = lines;
        problems.list(HBA_PROBLEM, translation.untranslated());
    }

    private String settings(Inputs in, PoolerVersions.Range range) throws IOException {
        PgBouncerProgram installed = range.oldest();
        Map<String, String> values = new TreeMap<>(WaitLimits.AROUND_A_CHANGE);
        values.put("server_reset_query", SessionReset.query(range.newest()));
        values.put("auth_type", "hba");
        values.put("auth_hba_file", directory.resolve("hba.conf").toString());
        values.put("auth_file", directory.resolve("users.txt").toString());
        values.put("auth_query", installed.authQuery());
        if (installed.hasAuthDatabase()) {
            values.put("auth_dbname", in.postgres().listen().database());
        }
        if (installed.hasPreparedStatements()) {
            values.put(
                    "max_prepared_statements",
                    SessionReset.keepsStatements(installed, in.settings()) ? "200" : "0");
        }
        if (!in.settings().sharesSessions()) {
            server.putSessionLimits(values);
        }
        server.putTls(values, in.postgres());
        values.putAll(in.settings().parameters());
        StringBuilder text = new StringBuilder(DEFAULTS);
        for (Map.Entry<String, String> value : values.entrySet()) {
            boolean pem = value.getKey().contains("_tls_") && value.getKey().endsWith("_file");
            if (pem && in.settings().sidecar().isPresent() && !value.getValue().isEmpty()) {
                // a sidecar sees only this directory
                write(value.getKey(), ForeignText.read(Path.of(value.getValue())));
                value.setValue(directory.resolve(value.getKey()).toString());
            }
            text.append(value.getKey()).append(" = ").append(value.getValue()).append('\n');
            if (pem) {
                // a renewed certificate changes the text, which causes a reload
                text.append("; of ")
                        .append(new PemFile(value.getKey(), Path.of(value.getValue())).stamp())
                        .append('\n');
            }
        }
        return text.toString();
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
