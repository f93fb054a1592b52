package io.kumki.agent.features.image;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.sql.ConfiguredRoles;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies changed password variables, and creates roles that a volume of another image lacks.
 *
 * <p>Passwords are checked once for each configuration, on standbys too. A member that passed never
 * sets one, so an old container that becomes the leader doesn't undo a change. Calls block and must
 * not overlap.
 */
final class PasswordVariables {

    private static final Logger LOG = LoggerFactory.getLogger(PasswordVariables.class);

    private final Path generated;

    private List<Credentials> checked = List.of();
    private List<Credentials> rejected = List.of();
    private boolean applied;
    private boolean newCluster;

    /**
     * @param state the agent's directory in the volume, which gets a generated password
     */
    PasswordVariables(Path state) {
        generated = state.resolve("superuser_password");
    }

    /** Allows one random password. In an existing cluster, a missing password is deliberate. */
    void clusterIsNew() {
        newCluster = true;
    }

    /** Whether this member, as the leader, has made the roles match the configuration. */
    boolean applied() {
        return applied;
    }

    void update(PostgresConfig config, boolean leads) throws IOException, SQLException {
        List<Credentials> roles =
                List.of(config.superuser(), config.replication(), config.rewind());
        if (!roles.equals(checked)) {
            rejected = ConfiguredRoles.rejected(config);
            checked = roles;
            applied = false;
            if (!leads) {
                rejected.forEach(role ->
                        LOG.atWarn()
                                .addKeyValue("role", role.username().orElse(""))
                                .log(
                                        "PostgreSQL rejects the configured password. This member sets it when it leads; to set it now, run ALTER ROLE on the leader"));
            }
        }
        if (leads && !applied) {
            ConfiguredRoles.repair(config, rejected);
            rejected.forEach(role ->
                    LOG.atWarn()
                            .addKeyValue("role", role.username().orElse(""))
                            .log(
                                    "the role was missing or had another password; it has the configured password now"));
            if (newCluster) {
                generateIfMissing(config);
                newCluster = false;
            }
            applied = true;
        }
    }

    private void generateIfMissing(PostgresConfig config) throws IOException, SQLException {
        Credentials superuser = config.superuser();
        if (superuser.password().isPresent()
                || !superuser.options().isEmpty()
                || ConfiguredRoles.superuserHasPassword(config)) {
            return;
        }
        byte[] random = new byte[16];
        new SecureRandom().nextBytes(random);
        String password = HexFormat.of().formatHex(random);
        // first, so that the role never has a password that is lost
        Files.createDirectories(generated.getParent(), AtomicFiles.PRIVATE_DIRECTORY);
        AtomicFiles.replace(generated, password + "\n", AtomicFiles.Access.OWNER);
        ConfiguredRoles.repair(
                config,
                List.of(
                        new Credentials(
                                superuser.username(), Optional.of(password), superuser.options())));
        LOG.atInfo()
                .addKeyValue("file", generated)
                .log(
                        "POSTGRES_PASSWORD isn't set, so the superuser has a random password. Read it from this file in the container");
    }
}
