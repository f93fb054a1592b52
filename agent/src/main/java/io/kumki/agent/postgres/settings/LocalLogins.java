package io.kumki.agent.postgres.settings;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.HbaLine;
import io.kumki.dcs.cluster.HbaRules;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The rules that keep other local users from logging in as a privileged role, in a {@code
 * pg_hba.conf} that the configuration doesn't provide. By itself, initdb trusts every local user.
 *
 * <p>The server's system user logs in as the superuser through the socket, as pgBackRest must. The
 * password method is {@code md5}, because it also accepts SCRAM. A role that the user's own rules
 * trust stays trusted.
 */
public final class LocalLogins {

    private static final String ADDED = "  # added by Kumki";
    private static final String MAP = "kumki_local";

    /** With initdb's spacing, which tells them from rules that a user has written. */
    private static final List<String> OF_INITDB =
            """
            local   all             all                                     trust
            host    all             all             127.0.0.1/32            trust
            host    all             all             ::1/128                 trust
            local   replication     all                                     trust
            host    replication     all             127.0.0.1/32            trust
            host    replication     all             ::1/128                 trust
            """
                    .lines()
                    .toList();

    private final PostgresConfig config;
    private final String systemUser;

    public LocalLogins(PostgresConfig config) {
        this(config, System.getProperty("user.name"));
    }

    LocalLogins(PostgresConfig config, String systemUser) {
        this.config = config;
        this.systemUser = systemUser;
    }

    /** Whether the agent may edit {@code pg_hba.conf}, and the user hasn't chosen {@code trust}. */
    public boolean applies() {
        return config.pgHba().isEmpty()
                && !config.parameters().containsKey("hba_file")
                && !config.sockets().trustsLocalUsers();
    }

    /** Whether the file still has one of initdb's {@code trust} rules. */
    public static boolean needsGuards(String file) {
        return file.lines().anyMatch(OF_INITDB::contains);
    }

    /** Whether the agent can log in as the superuser without a password. */
    public boolean hasPeerLogin() {
        return (superuser().equals(systemUser) || !config.parameters().containsKey("ident_file"))
                && !"".equals(config.parameters().get("unix_socket_directories"));
    }

    /** Whether the user's rules admit the agent as the superuser without a password. */
    public boolean trustsSuperuser(List<String> ownRules) {
        return trusted(HbaLine.of(OF_INITDB.get(1)), superuser(), ownRules);
    }

    /** The line that {@code pg_ident.conf} needs if the superuser has another name. */
    public Optional<String> mapping() {
        return Optional.of(
                        String.join(
                                " ", MAP, Sql.identifier(systemUser), Sql.identifier(superuser())))
                .filter(_ -> applies() && !superuser().equals(systemUser) && hasPeerLogin());
    }

    /**
     * The rules of a new cluster. The cluster's own roles come first, so that the agent gets in.
     * Then come the user's rules, and at last passwords for all other local logins.
     */
    public List<String> ofNewCluster(List<String> ownRules) {
        List<String> lines = new ArrayList<>();
        for (String line : OF_INITDB) {
            HbaLine open = HbaLine.of(line);
            lines.addAll(guards(open, List.of(), ownRules));
            // members on one machine would have no other way to log in
            ownRoles()
                    .filter(role -> role.password().isEmpty())
                    .flatMap(role -> role.username().stream())
                    .filter(role -> !role.equals(superuser()))
                    .distinct()
                    .forEach(role -> lines.add(rule(open, Sql.identifier(role), "trust")));
        }
        lines.addAll(ownRules);
        OF_INITDB.forEach(line -> lines.add(rule(HbaLine.of(line), "all", "md5")));
        return lines;
    }

    /**
     * The file with guards above each of initdb's rules, in place of any earlier guards. Those
     * rules stay for all other roles, so that local applications keep working.
     */
    public String guarded(String file, Collection<String> superusers) {
        List<String> ownRules = file.lines().filter(line -> !OF_INITDB.contains(line)).toList();
        StringBuilder text = new StringBuilder();
        for (String line : file.split("(?<=\n)", -1)) {
            if (OF_INITDB.contains(line.stripTrailing())) {
                guards(HbaLine.of(line.stripTrailing()), superusers, ownRules)
                        .forEach(guard -> text.append(guard).append('\n'));
            }
            if (!line.stripTrailing().endsWith(ADDED)) {
                text.append(line);
            }
        }
        return text.toString();
    }

    /** The cluster's roles. */
    public Stream<Credentials> ownRoles() {
        return Stream.of(config.superuser(), config.replication(), config.rewind()).distinct();
    }

    private List<String> guards(
            HbaLine open, Collection<String> superusers, List<String> ownRules) {
        Set<String> roles = new TreeSet<>(superusers);
        roles.add(superuser());
        ownRoles()
                .filter(role -> role.password().isPresent())
                .forEach(role -> role.username().ifPresent(roles::add));
        roles.removeIf(role -> trusted(open, role, ownRules));
        List<String> lines = new ArrayList<>();
        if (!open.isOverNetwork() && hasPeerLogin() && roles.remove(superuser())) {
            String method = mapping().isPresent() ? "peer map=" + MAP : "peer";
            lines.add(rule(open, Sql.identifier(superuser()), method));
        }
        if (!roles.isEmpty()) {
            lines.add(
                    rule(
                            open,
                            String.join(",", roles.stream().map(Sql::identifier).toList()),
                            "md5"));
        }
        return lines;
    }

    private boolean trusted(HbaLine open, String role, List<String> ownRules) {
        HbaRules trusting =
                new HbaRules(
                        HbaLine.parse(ownRules).stream()
                                .filter(rule -> rule.method().equals("trust"))
                                .filter(rule -> rule.afterRoles().endsWith("trust"))
                                .toList());
        if (open.databases().contains("replication")) {
            return open.isOverNetwork() && !trusting.locksOutReplication(Optional.of(role));
        }
        return !trusting.locksOutClient(
                config.listen().database(),
                role,
                open.network().map(network -> network.address().getHostAddress()));
    }

    private static String rule(HbaLine open, String roles, String method) {
        String from = open.isOverNetwork() ? open.address() + " " : "";
        return open.type() + " " + open.field(1) + " " + roles + " " + from + method + ADDED;
    }

    /** Without a name, initdb takes that of the system user. */
    private String superuser() {
        return config.superuser().username().orElse(systemUser);
    }
}
