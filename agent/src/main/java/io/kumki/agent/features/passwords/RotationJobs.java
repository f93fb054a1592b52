package io.kumki.agent.features.passwords;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.RoleSql;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ReportPhrases;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.procedure.JobResult;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The work of a password rotation. Calls block.
 *
 * <p>The leader writes verifiers of its next passwords to a file. The other members read it as the
 * rewind role, which can already read {@code pg_authid}'s file.
 */
record RotationJobs(PostgresConfig config) {
    /** Base backups and pg_rewind skip files with this prefix. */
    private static final String FILE = KumkiFile.PASSWORD_OFFER.text();

    private static final String ROLES = "roles";
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final String REMEDY =
            ". " + ReportPhrases.NEXT_PASSWORD_DIFFERS + " on all members, and reload them";

    /** Runs on the leader. */
    JobResult offer() throws IOException, SQLException {
        if (config.rotatingRoles().isEmpty()) {
            return JobResult.failed(
                    "no role in postgresql.authentication has both a password and another next_password"
                            + REMEDY);
        }
        List<String> verifiers = new ArrayList<>();
        try (Connection connection = openLocal()) {
            for (Credentials role : roles()) {
                if (Verifiers.stored(connection, role).isEmpty()) {
                    return JobResult.failed(
                            "the role "
                                    + Verifiers.name(role)
                                    + " doesn't exist. Create it, or remove its next_password");
                }
                verifiers.add(Verifiers.ofNext(role));
            }
        }
        AtomicFiles.replace(
                config.files().dataDir().resolve(FILE),
                String.join("\n", verifiers),
                AtomicFiles.Access.OWNER);
        return difference(verifiers)
                .orElse(
                        new JobResult(
                                true,
                                "has a next_password for " + names(),
                                Map.of(ROLES, names())));
    }

    void removeOffer() throws IOException {
        Files.deleteIfExists(config.files().dataDir().resolve(FILE));
    }

    /** On any other member, after the leader's {@link #offer}. */
    JobResult compare(ProcedureRun run, Upstream leader) {
        return otherRoles(run).orElseGet(() -> compareWith(leader));
    }

    private JobResult compareWith(Upstream leader) {
        Credentials reader =
                config.rewind().username().isPresent() ? config.rewind() : config.superuser();
        try (Connection connection = PgConnections.openPatiently(target(leader, reader), LIMIT)) {
            return difference(readOffer(connection)).orElse(JobResult.done("has the same"));
        } catch (SQLException e) {
            return JobResult.failed(
                    "can't compare the passwords with "
                            + leader
                            + ": "
                            + e.getMessage()
                            + ". The role "
                            + Verifiers.name(reader)
                            + " needs the same access as for pg_rewind");
        }
    }

    /** The verifiers that this primary's agent has written; none if it hasn't. */
    static List<String> readOffer(Connection primary) throws SQLException {
        return Sql.value(
                        primary,
                        "SELECT encode(pg_read_binary_file('"
                                + FILE
                                + "', 0, 65536, true), 'escape')")
                .orElse("")
                .lines()
                .toList();
    }

    /** On the primary, in one transaction. The server gets only the verifiers. */
    JobResult set(ProcedureRun run) throws SQLException {
        Optional<JobResult> refusal = otherRoles(run);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        try (Connection connection = openLocal()) {
            begin(connection);
            for (Credentials role : roles()) {
                setNext(connection, role);
            }
            connection.commit();
        }
        return JobResult.done("changed the passwords of " + names());
    }

    /** Opens a transaction that isn't logged, and that Citus doesn't pass on. */
    static void begin(Connection connection) throws SQLException {
        RoleSql.silence(connection);
        Sql.execute(connection, "SET citus.enable_ddl_propagation = off");
        connection.setAutoCommit(false);
    }

    static void setNext(Connection connection, Credentials role) throws SQLException {
        if (!Verifiers.hasNext(connection, role)) {
            Sql.execute(
                    connection,
                    "ALTER ROLE "
                            + Sql.identifier(Verifiers.name(role))
                            + " PASSWORD "
                            + Sql.literal(Verifiers.ofNext(role)));
        }
    }

    Connection openLocal() throws SQLException {
        return PgConnections.openPatiently(PgConnections.Target.local(config, "passwords"), LIMIT);
    }

    PgConnections.Target target(Upstream server, Credentials role) {
        return PgConnections.Target.of(config, server.host(), server.port(), role, "passwords")
                .to(server.database());
    }

    Optional<JobResult> otherRoles(ProcedureRun run) {
        String wanted = run.value(ROLES).orElse("");
        return wanted.equals(names())
                ? Optional.empty()
                : Optional.of(
                        JobResult.failed(
                                "it has a next_password for "
                                        + (roles().isEmpty() ? "no role" : names())
                                        + ", but needs one for exactly "
                                        + wanted
                                        + REMEDY));
    }

    /** One role may be named in several sections, and each of them must match. */
    private Optional<JobResult> difference(List<String> verifiers) {
        List<String> names = roles().stream().map(Verifiers::name).toList();
        for (Credentials role :
                List.of(config.superuser(), config.replication(), config.rewind())) {
            int line = role.password().isEmpty() ? -1 : names.indexOf(Verifiers.name(role));
            if (line >= 0
                    && (role.pair().isEmpty()
                            || line >= verifiers.size()
                            || !Verifiers.isNext(verifiers.get(line), role))) {
                return Optional.of(
                        JobResult.failed(
                                "the next_password of "
                                        + Verifiers.name(role)
                                        + " differs from the leader's, or between two sections"
                                        + REMEDY));
            }
        }
        return Optional.empty();
    }

    /** One for each name, sorted by it. */
    private List<Credentials> roles() {
        SortedMap<String, Credentials> byName = new TreeMap<>();
        config.rotatingRoles().forEach(role -> byName.putIfAbsent(Verifiers.name(role), role));
        return List.copyOf(byName.values());
    }

    private String names() {
        return roles().stream().map(Verifiers::name).collect(Collectors.joining(", "));
    }
}
