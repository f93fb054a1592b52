package io.kumki.agent.postgres.process;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.files.PostmasterPid;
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
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Guards initdb's {@code trust} rules in an existing cluster, after each start and reload. The
 * server must run, because only it can name the superusers, and show that the agent's own passwords
 * are right.
 */
final class LocalTrust {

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

    boolean needsGuards() throws IOException {
        return logins.applies() && LocalLogins.needsGuards(rules());
    }

    boolean hasGuards() throws IOException {
        return LocalLogins.hasGuards(rules());
    }

    private String rules() throws IOException {
        Path file = files.accessFile("pg_hba.conf");
        return Files.isRegularFile(file) ? ForeignText.read(file) : "";
    }

    /**
     * What the server says about the roles.
     *
     * @param obstacle why the guards would lock the agent out, with the remedy
     */
    record Roles(List<String> superusers, Optional<String> obstacle) {}

    Roles ask(Connection connection) throws SQLException {
        return new Roles(
                Sql.textRows(connection, SUPERUSERS).stream()
                        .flatMap(row -> row.getFirst().stream())
                        .toList(),
                obstacle(connection)
                        .map(why -> "pg_hba: every local user can log in as a superuser, " + why));
    }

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

    /**
     * @return whether the file has changed
     */
    boolean close(Roles roles) throws IOException {
        return roles.obstacle().isEmpty()
                && files.editAccessRules(file ->
                        LocalLogins.needsGuards(file)
                                ? logins.guarded(file, roles.superusers())
                                : file);
    }
}
