package io.kumki.agent.postgres.bootstrap;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.LocalLogins;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.agent.postgres.sql.PgPass.Temporary;
import io.kumki.dcs.cluster.HbaLine;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Runs initdb with checksums, and gives the new cluster its first access rules. */
final class NewDataDirectory {

    /** initdb on a slow disk with fsync. */
    private static final Duration LIMIT = Duration.ofMinutes(30);

    private static final String CHECKSUMS = "--data-checksums";
    private static final String NO_CHECKSUMS = "--no-data-checksums";

    /** Earlier versions refuse {@link #NO_CHECKSUMS}, which is their default. */
    private static final int CHECKSUMS_BY_DEFAULT = 18;

    private final ServerSetup installation;
    private final BootstrapConfig bootstrap;
    private final PostgresConfig config;
    private final LocalLogins logins;

    NewDataDirectory(ServerSetup installation, BootstrapConfig bootstrap) {
        this.installation = installation;
        this.bootstrap = bootstrap;
        this.config = installation.config();
        this.logins = new LocalLogins(config);
    }

    /** Why the agent couldn't log in to the new server. */
    Optional<String> obstacle() {
        boolean lockedOut =
                writesRules()
                        && config.superuser().password().isEmpty()
                        && !logins.hasPeerLogin()
                        && !logins.trustsSuperuser(bootstrap.pgHba());
        return Optional.of(
                        "the superuser has no password, and can't log in through a socket. Set postgresql.authentication.superuser.password")
                .filter(_ -> lockedOut);
    }

    ProgramRun run(Cancellation cancellation) throws IOException {
        List<String> arguments = new ArrayList<>(bootstrap.initdbOptions());
        if (!arguments.contains(NO_CHECKSUMS) && !arguments.contains(CHECKSUMS)) {
            arguments.add(CHECKSUMS);
        } else if (arguments.contains(NO_CHECKSUMS)
                && installation.major() < CHECKSUMS_BY_DEFAULT) {
            // the last of the two options wins
            boolean on = arguments.lastIndexOf(CHECKSUMS) > arguments.lastIndexOf(NO_CHECKSUMS);
            arguments.removeAll(on ? List.of(NO_CHECKSUMS) : List.of(NO_CHECKSUMS, CHECKSUMS));
        }
        if (writesRules()) {
            arguments.add("--auth=reject");
        }
        arguments.add("--pgdata=" + installation.dataDir());
        Credentials superuser = config.superuser();
        superuser.username().ifPresent(name -> arguments.add("--username=" + name));
        ProgramCall call =
                installation
                        .programs()
                        .callInOwnLocale("initdb")
                        .within(LIMIT)
                        .cancelledBy(cancellation);
        if (superuser.password().isEmpty()) {
            return Programs.run(call.plus(arguments));
        }
        try (Temporary file =
                PgPass.temporary(config.files().pgpass(), List.of(superuser.password().get()))) {
            arguments.add("--pwfile=" + file.file());
            return Programs.run(call.plus(arguments));
        }
    }

    /** Whether the user has left the methods of local logins to the agent. */
    private boolean writesRules() {
        return logins.applies()
                && bootstrap.initdbOptions().stream().noneMatch(word -> word.startsWith("--auth"));
    }

    /** Completes {@code pg_hba.conf}, unless the configuration provides all of it. */
    void writeAccess() throws IOException {
        if (!config.pgHba().isEmpty() || config.parameters().containsKey("hba_file")) {
            return;
        }
        new ConfigFiles(installation).editAccessRules(this::completed);
    }

    private String completed(String file) {
        if (writesRules()) {
            String comments =
                    file.lines()
                            .filter(line -> HbaLine.parse(line).isEmpty())
                            .collect(Collectors.joining("\n"));
            return followed(comments, logins.ofNewCluster(bootstrap.pgHba()));
        }
        String whole = followed(file, bootstrap.pgHba());
        // initdb trusts the connections for which it got no method
        return logins.applies() && config.superuser().password().isPresent()
                ? logins.guarded(whole, List.of())
                : whole;
    }

    private static String followed(String file, List<String> rules) {
        return rules.isEmpty() ? file : file + "\n" + String.join("\n", rules) + "\n";
    }
}
