package io.kumki.agent.features.health;

import io.kumki.agent.config.CtlSettings;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.PinnedServers;
import io.kumki.common.sql.Sql;
import io.kumki.common.tls.PemFile;
import io.kumki.common.tls.ServerPins;
import io.kumki.config.EtcdSettings;
import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.restapi.RestConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks who could control this member. An open door is a warning, and missing encryption a note.
 * Loopback addresses don't count.
 */
final class SecurityChecks {

    private static final String SEE_TLS = "See docs/tasks/tls.md.";
    private static final Pattern EXAMPLE = Pattern.compile("[A-Z]+-PASSWORD");
    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|::1|");

    private static final String TRUST_RULES =
            """
            SELECT string_agg(line_number::text, ', ' ORDER BY line_number) FROM pg_hba_file_rules
             WHERE auth_method = 'trust' AND address !~ '^(127[.].*|::1|localhost|samehost)$'
               AND coalesce(array_to_string(options, ' '), '') !~ 'clientcert='
            """;

    private SecurityChecks() {}

    static List<Finding> ofSettings(
            NodeConfig node, PostgresConfig postgres, ClusterSettings cluster) {
        List<Finding> findings = new ArrayList<>();
        if (Stream.of(
                        postgres.superuser().password(),
                        postgres.replication().password(),
                        postgres.rewind().password(),
                        node.rest().authentication().map(RestConfig.Credentials::password),
                        node.etcd().password())
                .flatMap(Optional::stream)
                .anyMatch(EXAMPLE.asMatchPredicate())) {
            findings.add(
                    warning(
                            "it uses an example password from the manual",
                            "Change it, as docs/tasks/security.md shows."));
        }
        if (isRemote(node.rest().listen().host())) {
            findings.addAll(rest(node.rest(), node.ctl(), cluster));
        }
        if (node.etcd().srv().isPresent()
                || node.etcd().endpoints().stream()
                        .map(HostPort::host)
                        .anyMatch(SecurityChecks::isRemote)) {
            findings.addAll(etcd(node.etcd()));
        }
        sharedAuthority(node.etcd(), postgres).ifPresent(findings::add);
        Path data = postgres.files().dataDir();
        if (node.etcd().caFile().isEmpty() && node.etcd().verifies()) {
            pinned(PinnedServers.ETCD.of(data), "etcd", "etcd3.cacert").ifPresent(findings::add);
        }
        if (node.ctl().cacert().isEmpty() && !node.ctl().insecure()) {
            pinned(PinnedServers.MEMBERS.of(data), "other members", "ctl.cacert")
                    .ifPresent(findings::add);
        }
        return findings;
    }

    private static List<Finding> rest(RestConfig rest, CtlSettings ctl, ClusterSettings cluster) {
        List<Finding> findings = new ArrayList<>();
        if (rest.isUnprotected() && !cluster.restMembersOnly()) {
            findings.add(
                    warning(
                            "every client that reaches its REST port can control the cluster",
                            "Remove rest_members_only: false, or set restapi.authentication."));
        }
        if (rest.tls().isEmpty() && rest.authentication().isPresent()) {
            findings.add(note("the REST password crosses the network without TLS"));
        } else if (rest.tls().isPresent() && ctl.insecure() && ctl.certfile().isEmpty()) {
            findings.add(note("it doesn't verify the other members, because ctl.insecure is true"));
        }
        return findings;
    }

    private static List<Finding> etcd(EtcdSettings etcd) {
        if (etcd.username().isEmpty() && (!etcd.https() || etcd.certFile().isEmpty())) {
            return List.of(
                    warning(
                            "it uses etcd without a login, so every client that reaches etcd can control the cluster",
                            "Make etcd require client certificates. " + SEE_TLS));
        }
        if (!etcd.https()) {
            return List.of(note("etcd's password crosses the network without TLS"));
        }
        return etcd.verifies()
                ? List.of()
                : List.of(note("it doesn't verify etcd, because etcd3.verify is false"));
    }

    /** A pin may refuse the server's next certificate, and without etcd the primary stops. */
    private static Optional<Finding> pinned(ServerPins pins, String servers, String setting) {
        try {
            return pins.inUse()
                    ? Optional.of(
                            warning(
                                    "it has pinned the certificates of "
                                            + servers
                                            + ", so it may refuse renewed ones",
                                    "Set " + setting + ", and reload. " + SEE_TLS))
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.of(
                    Check.security
                            .unknown("its pinned certificates weren't checked: " + e, SEE_TLS)
                            .openly("a security check couldn't run"));
        }
    }

    /** Without a login, etcd admits every certificate of its CA. */
    private static Optional<Finding> sharedAuthority(EtcdSettings etcd, PostgresConfig postgres) {
        if (etcd.username().isPresent() || etcd.certFile().isEmpty()) {
            return Optional.empty();
        }
        try {
            X509Certificate admitted = etcd.certFile().get().certificates().getFirst();
            return Stream.of("ssl_ca_file", "ssl_cert_file")
                    .flatMap(name ->
                            Optional.ofNullable(postgres.parameters().get(name))
                                    .filter(file -> !file.isEmpty())
                                    .map(file ->
                                            new PemFile(
                                                    name, postgres.files().dataDir().resolve(file)))
                                    .stream())
                    .flatMap(file -> file.certificates().stream())
                    .filter(one ->
                            List.of(one.getIssuerX500Principal(), one.getSubjectX500Principal())
                                    .contains(admitted.getIssuerX500Principal()))
                    .findAny()
                    .map(_ ->
                            warning(
                                    "etcd and PostgreSQL share a CA, so an application's certificate could control the cluster",
                                    "Give etcd a CA of its own, or a login. " + SEE_TLS));
        } catch (IllegalArgumentException e) {
            return Optional.of(
                    Check.security
                            .unknown("etcd's CA wasn't checked: " + e.getMessage(), SEE_TLS)
                            .openly("a security check couldn't run"));
        }
    }

    static List<Finding> ofServer(Connection connection) throws SQLException {
        List<Finding> findings = new ArrayList<>();
        if (Stream.of(Sql.value(connection, "SHOW listen_addresses").orElse("").split(",", -1))
                .anyMatch(SecurityChecks::isRemote)) {
            Sql.value(connection, TRUST_RULES)
                    .ifPresent(lines ->
                            findings.add(
                                    warning(
                                            "pg_hba.conf admits other machines without a password (line "
                                                    + lines
                                                    + ")",
                                            "Replace trust with scram-sha-256.")));
            Sql.value(connection, "SHOW ssl")
                    .filter("off"::equals)
                    .ifPresent(
                            _ -> findings.add(note("PostgreSQL's connections aren't encrypted")));
        }
        return findings;
    }

    private static boolean isRemote(String host) {
        return !LOOPBACK.matcher(host.strip()).matches();
    }

    private static Finding warning(String problem, String remedy) {
        return Check.security.warning(problem, remedy).openly("a setting needs attention");
    }

    private static Finding note(String problem) {
        return Check.security.note(problem, SEE_TLS).openly("a setting could be stricter");
    }
}
