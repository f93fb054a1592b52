package io.kumki.agent.postgres.process;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.LocalLogins;
import io.kumki.agent.postgres.sql.StoredPassword;
import io.kumki.common.files.ForeignText;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Guards initdb's {@code trust} rules in an existing cluster, after each start and reload. The
 * server must run, because only it can name the superusers, and show that the agent's own passwords
 * are right.
 */
final class LocalTrust {

    private static final Logger LOG = LoggerFactory.getLogger(LocalTrust.class);

    private static final Duration WAIT = Duration.ofSeconds(2);

    private static final String SUPERUSERS =
            "SELECT rolname FROM pg_catalog.pg_roles WHERE rolsuper AND rolcanlogin";

    private final PostgresConfig config;
    private final ConfigFiles files;
    private final LocalLogins logins;

    LocalTrust(PostgresConfig config, ConfigFiles files) {
        this.config = config;
        this.files = files;
        this.logins = new LocalLogins(config);
    }

    /**
     * @param reload tells the server to read the changed file
     * @return why every local user can still log in as a superuser
     */
    Optional<String> guard(Heartbeat heartbeat, ProcessIdentity server, BooleanSupplier reload)
            throws SQLException {
        Path file = files.accessFile("pg_hba.conf");
        try {
            String rules =
                    logins.applies() && Files.isRegularFile(file) ? ForeignText.read(file) : "";
            if (!LocalLogins.needsGuards(rules)) {
                return Optional.empty();
            }
            List<String> superusers =
                    heartbeat.ask(server, WAIT, connection -> Sql.column(connection, SUPERUSERS));
            if (logins.guarded(rules, superusers).equals(rules)) {
                return Optional.empty();
            }
            Optional<String> obstacle = heartbeat.ask(server, WAIT, this::obstacle);
            if (obstacle.isEmpty()
                    && files.editAccessRules(now ->
                            LocalLogins.needsGuards(now) ? logins.guarded(now, superusers) : now)
                    && reload.getAsBoolean()) {
                LOG.atWarn()
                        .addKeyValue("file", file)
                        .log(
                                "initdb's rules trust every local user, so the present superusers and the cluster's own roles now need their passwords");
            }
            return obstacle.map(
                    why -> "pg_hba: every local user can log in as a superuser, " + why);
        } catch (IOException e) {
            return Optional.of("pg_hba: can't guard initdb's trust rules: " + e);
        }
    }

    /** Why the guards would lock the agent out, with the remedy. */
    private Optional<String> obstacle(Connection connection) throws SQLException {
        for (Credentials role : logins.ownRoles().toList()) {
            String name = role.username().orElse(System.getProperty("user.name"));
            Optional<StoredPassword> stored = StoredPassword.of(connection, name);
            if (role.password().isPresent()
                    && stored.isPresent()
                    && passwords(role).noneMatch(stored.get()::is)) {
                return Optional.of(
                        "because the role %s doesn't have the password from postgresql.authentication. Correct one of them, and reload"
                                .formatted(name));
            }
        }
        boolean hasSocket =
                PostmasterPid.read(config.files().dataDir())
                        .flatMap(PostmasterPid::socketDirectory)
                        .filter(directory -> directory.startsWith("/"))
                        .isPresent();
        return Optional.of(
                        "because the agent has neither a password nor a socket. Give the superuser a password, and set it in postgresql.authentication")
                .filter(_ -> config.superuser().password().isEmpty())
                .filter(_ -> !hasSocket || !logins.hasPeerLogin());
    }

    private static Stream<String> passwords(Credentials role) {
        return Stream.of(PasswordPair.InForce.OLD, PasswordPair.InForce.NEXT)
                .flatMap(which -> role.using(which).password().stream())
                .distinct();
    }
}
