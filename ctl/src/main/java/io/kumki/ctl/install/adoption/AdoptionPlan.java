package io.kumki.ctl.install.adoption;

import io.kumki.common.sql.SessionSettings;
import io.kumki.common.sql.Sql;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.machine.Inheritance;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.system.DebianServer;
import io.kumki.ctl.setup.Adoption;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.Family;
import io.kumki.ctl.setup.Passwords;
import io.kumki.ctl.setup.Syntax;
import io.kumki.health.UnloggedTables;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.postgresql.util.PasswordUtil;

/** How a running server that has passed all checks becomes the first member. */
public record AdoptionPlan(Bundle bundle, DebianServer debian, ExistingServer server) {

    /** Throws a {@link CtlException} with all obstacles, and changes nothing. */
    public static AdoptionPlan inspect(Bundle bundle, Adoption adoption) {
        if (Family.here() == Family.RED_HAT) {
            throw new CtlException(
                    "--adopt needs Debian's tools, so nothing was changed. See \"Adopt a server\" in "
                            + Family.RED_HAT_PAGE);
        }
        DebianServer debian = DebianServer.toAdopt(DebianServer.all(), adoption);
        AdoptionPlan plan =
                new AdoptionPlan(
                        bundle,
                        debian,
                        new ExistingServer(debian.sql(ExistingServer.query()).json()));
        List<String> obstacles = new ArrayList<>(AdoptionChecks.obstacles(plan.server, bundle));
        if (Files.exists(plan.dataDir().resolve("patroni.dynamic.json"))) {
            obstacles.add(
                    "Its data directory has patroni.dynamic.json. If Patroni manages it, see docs/start/migrate.md. Otherwise move that file away");
        }
        Path variables = debian.configDir().resolve("environment");
        if (!InstalledFiles.HERE
                .text(variables)
                .lines()
                .allMatch(line -> line.strip().matches("|#.*"))) {
            obstacles.add(
                    variables
                            + " sets variables. Move them to /etc/kumki/environment on each machine");
        }
        if (!obstacles.isEmpty()) {
            throw new CtlException(
                    "the server %s can't be adopted yet, and nothing was changed:\n  - %s."
                            .formatted(debian, String.join(".\n  - ", obstacles)));
        }
        return plan;
    }

    public Path dataDir() {
        return Path.of(Syntax.PATH.check("the server's data_directory", server.text("dataDir")));
    }

    public Inheritance inheritance() {
        return Inheriting.from(server, bundle.cluster());
    }

    /**
     * What the adoption will change. Each text begins with a verb, because it is printed after "It
     * will".
     */
    public List<String> changes() {
        Inheritance kept = inheritance();
        Clients clients = bundle.cluster().clients();
        List<String> changes = new ArrayList<>();
        changes.add(
                "restart the server %s once, as the leader of %s. Its data stays in %s"
                        .formatted(debian, bundle.cluster().name(), dataDir()));
        changes.add(
                "take it away from Debian's tools. Its old settings stay in " + debian.configDir());
        changes.add(
                "add the cluster's roles: "
                        + String.join(
                                ", ",
                                Clients.CLUSTER_ROLES.subList(1, Clients.CLUSTER_ROLES.size())));
        if (!server.hasPassword("postgres")) {
            changes.add("give the role postgres the bundle's password");
        }
        if (!server.hasRole(clients.role())) {
            changes.add("create the role " + clients.role());
        }
        if (!hasDatabase()) {
            changes.add("create the database " + clients.database());
        }
        changes.add("give all members its access rules, followed by the cluster's");
        Inheriting.newcomers(server, bundle.cluster())
                .forEach((roles, networks) ->
                        changes.add(
                                "admit these roles with their passwords from %s, to databases for which they have no rule today: %s. To keep a role out, first add the rule \"host all ROLE all reject\" after its own"
                                        .formatted(
                                                String.join(", ", networks),
                                                String.join(", ", roles))));
        if (!kept.parameters().isEmpty()) {
            changes.add(
                    "give all members its settings: "
                            + String.join(", ", kept.parameters().keySet()));
        }
        if (!kept.secrets().isEmpty()) {
            changes.add(
                    "keep these settings in postgresql.auto.conf, because they may hold secrets. New members copy them, and ALTER SYSTEM changes them on each: "
                            + String.join(", ", kept.secrets().keySet()));
        }
        if (!kept.replaced().isEmpty()) {
            changes.add("use the cluster's values for: " + String.join(", ", kept.replaced()));
        }
        changes.add(
                "listen on all IPv4 addresses, with the cluster's certificate. Clients that verify it need the new ca.crt");
        changes.add(
                "make commits wait for a synchronous standby, and turn on wal_log_hints for pg_rewind");
        return changes;
    }

    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        String role = bundle.cluster().clients().role();
        if (server.hasRole(role)
                && !server.accepts(role, bundle.passwords().of(Passwords.Use.application))) {
            warnings.add(
                    "the role %s keeps its password. Use that one instead of PGPASSWORD in clients/connections.env."
                            .formatted(role));
        }
        List<String> strict = inheritance().rulesAgainstPoolers();
        if (!strict.isEmpty()) {
            warnings.add(
                    "the poolers log in from the members' addresses, with each client's password. If one of these rules covers those addresses, pooled clients need a rule above it: %s."
                            .formatted(String.join("; ", strict)));
        }
        List<String> needs = new ArrayList<>(List.of("this server's extensions"));
        server.texts("locales").forEach(locale -> needs.add("the locale " + locale));
        warnings.add("the other machines need " + String.join(", and ", needs) + ".");
        if (!server.texts("unloggedIn").isEmpty()) {
            warnings.add(
                    "these unlogged tables keep their rows now, but a change of leader or a restore empties them: %s. %s."
                            .formatted(
                                    UnloggedTables.described(
                                            server.texts("unloggedIn"), debian::unloggedTables),
                                    UnloggedTables.REMEDY));
        }
        if (!server.texts("physicalSlots").isEmpty()) {
            warnings.add(
                    "these physical slots stay on this machine, so their consumers can't follow a failover: %s. See docs/options/slots.md."
                            .formatted(String.join(", ", server.texts("physicalSlots"))));
        }
        return warnings;
    }

    /**
     * Adds only what is missing. The agent creates the pooler's role, and grants the rewinder's
     * rights.
     */
    public String statements() {
        Clients clients = bundle.cluster().clients();
        StringBuilder sql = new StringBuilder(SessionSettings.NO_LOGGING + ";\nBEGIN;\n");
        if (!server.hasPassword("postgres")) {
            sql.append("ALTER ROLE postgres PASSWORD ")
                    .append(verifier(Passwords.Use.superuser))
                    .append(";\n");
        }
        sql.append(role("replicator", "LOGIN REPLICATION", Passwords.Use.replication));
        sql.append(role("rewinder", "LOGIN", Passwords.Use.rewind));
        sql.append(role(clients.role(), "LOGIN", Passwords.Use.application));
        sql.append("COMMIT;\n");
        if (!hasDatabase()) {
            sql.append(
                    "CREATE DATABASE %s OWNER %s TEMPLATE template0;\n"
                            .formatted(
                                    Sql.identifier(clients.database()),
                                    Sql.identifier(clients.role())));
        }
        return sql.toString();
    }

    private boolean hasDatabase() {
        return server.texts("databases").contains(bundle.cluster().clients().database());
    }

    private String role(String name, String rights, Passwords.Use use) {
        return server.hasRole(name)
                ? ""
                : "CREATE ROLE %s %s PASSWORD %s;\n"
                        .formatted(Sql.identifier(name), rights, verifier(use));
    }

    /** Neither a log nor {@code pg_stat_statements} sees the password. */
    private String verifier(Passwords.Use use) {
        return Sql.literal(
                PasswordUtil.encodeScramSha256(bundle.passwords().of(use).toCharArray()));
    }
}
