package io.kumki.ctl.setup;

import io.kumki.config.HostPort;
import io.kumki.ctl.setup.Defaults.Choice;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The files for applications, HAProxy and Prometheus. */
public final class ClientFiles {

    private static final String END_LONG_WORK =
            "\n# Some of these strings end long work, because they have tcp_user_timeout or socketTimeout. Use the BATCH strings for that.";

    private static final int HAPROXY_PORT = 5000;

    private ClientFiles() {}

    /** The application's connection string for HAProxy's port 5000, without its password. */
    public static String firstUrl(Description cluster) {
        return "postgresql://%s@%s/%s?%s"
                .formatted(
                        cluster.clients().role(),
                        new HostPort(cluster.haproxyHost(), HAPROXY_PORT),
                        cluster.clients().database(),
                        tls(cluster));
    }

    private static String tls(Description cluster) {
        return "sslmode=verify-full&sslrootcert=" + cluster.serverFiles().authorities();
    }

    /** The application's connection string with all members, for libpq and without its password. */
    public static String url(Description cluster, int port) {
        return url(cluster, port, TimeLimits.FOR_LONG_WORK.libpq());
    }

    private static String url(Description cluster, int port, String limits) {
        return "postgresql://%s@%s/%s?%s&%s%s"
                .formatted(
                        cluster.clients().role(),
                        String.join(",", hosts(cluster.layout().servingClients(), port)),
                        cluster.clients().database(),
                        tls(cluster),
                        limits,
                        port == Machine.POOLER_PORT ? "" : "&target_session_attrs=read-write");
    }

    private static String jdbcUrl(Description cluster, int port, String limits) {
        return "jdbc:postgresql://%s/%s?user=%s&%s&%s%s"
                .formatted(
                        cluster.layout().servingClients().stream()
                                .map(machine -> jdbcHost(machine.address()) + ":" + port)
                                .collect(Collectors.joining(",")),
                        cluster.clients().database(),
                        cluster.clients().role(),
                        tls(cluster),
                        limits,
                        port == Machine.POOLER_PORT ? "" : "&targetServerType=primary");
    }

    /** pgjdbc finds an IPv6 address in a certificate only if it is spelled as Java does. */
    private static String jdbcHost(String host) {
        return HostPort.inUrl(
                HostPort.isIpv6(host) ? InetAddress.ofLiteral(host).getHostAddress() : host);
    }

    private static List<String> hosts(List<Machine> machines, int port) {
        return machines.stream().map(machine -> machine.endpoint(port)).toList();
    }

    /**
     * The connection strings of a further application, as variables for a shell. No program uses
     * them yet, so they suit long work.
     *
     * @param password empty if it isn't known
     */
    public static String connections(
            Description installed, Clients application, Optional<String> password) {
        return connections(installed, application, password, Defaults.STANDARD);
    }

    private static String connections(
            Description installed,
            Clients application,
            Optional<String> password,
            Defaults defaults) {
        Description cluster =
                new Description(
                        installed.name(),
                        installed.layout(),
                        new Clients(
                                installed.clients().networks(),
                                installed.clients().names(),
                                application.database(),
                                application.role(),
                                installed.clients().haproxy(),
                                installed.clients().maxReadLag()),
                        installed.options(),
                        installed.revision());
        String poolers =
                strings("connections-pooled.env", "POOLER", Machine.POOLER_PORT, cluster, defaults)
                        .text();
        return strings("connections.env", "DIRECT", Machine.POSTGRES_PORT, cluster, defaults)
                .with("poolers", cluster.hasPoolers() ? "\n\n" + poolers : "")
                .with("long_work", endLongWork(defaults) ? END_LONG_WORK : "")
                .with("name", cluster.name())
                .with("root", cluster.serverFiles().authorities())
                .with(
                        "password",
                        password.map(text ->
                                        "export PGPASSWORD='" + text.replace("'", "'\\''") + "'")
                                .orElse("# The password is unchanged."))
                .with("HAPROXY_URL", firstUrl(cluster))
                .with("BATCH_URL", url(cluster, Machine.POSTGRES_PORT))
                .with(
                        "BATCH_JDBC_URL",
                        jdbcUrl(cluster, Machine.POSTGRES_PORT, TimeLimits.FOR_LONG_WORK.jdbc()))
                .text();
    }

    /** Fills in the strings whose names begin with {@code way}, and the parts of HAProxy's. */
    private static Template strings(
            String template, String way, int port, Description cluster, Defaults defaults) {
        String libpq = way + "_URL";
        String jdbc = way + "_JDBC_URL";
        return new Template(template)
                .with(libpq, url(cluster, port, defaults.get(Choice.valueOf(libpq))))
                .with(jdbc, jdbcUrl(cluster, port, defaults.get(Choice.valueOf(jdbc))))
                .with(libpq + "_WITH_TIMEOUT", url(cluster, port, TimeLimits.SHORT.libpq()))
                .with(jdbc + "_WITH_TIMEOUT", jdbcUrl(cluster, port, TimeLimits.SHORT.jdbc()))
                .with("haproxy", HostPort.inUrl(cluster.haproxyHost()))
                .with("haproxy_jdbc", jdbcHost(cluster.haproxyHost()))
                .with("tls", tls(cluster))
                .with("role", cluster.clients().role())
                .with("database", cluster.clients().database());
    }

    /** Whether a string whose name doesn't say so has a limit that ends long work. */
    private static boolean endLongWork(Defaults defaults) {
        return Stream.of(Choice.values()).map(defaults::get).anyMatch(TimeLimits::endLongWork);
    }

    /** Any machine's bundle gives the same files. */
    static void write(Path directory, Bundle bundle) throws IOException {
        Description cluster = bundle.cluster();
        Disk.write(
                directory.resolve("haproxy.cfg"),
                HaproxyFile.installed(cluster),
                Disk.Access.PUBLIC);
        Disk.write(
                directory.resolve("prometheus.yml"),
                new Template("prometheus.yml")
                        .with("name", cluster.name())
                        .with(
                                "targets",
                                Template.list(
                                        hosts(cluster.layout().machines(), Machine.REST_PORT)))
                        .text(),
                Disk.Access.PUBLIC);
        Disk.write(
                directory.resolve("connections.env"),
                connections(
                        cluster,
                        cluster.clients(),
                        Optional.of(bundle.passwords().of(Passwords.Use.application)),
                        cluster.options().defaults()),
                Disk.Access.PRIVATE);
        Disk.write(directory.resolve("ca.crt"), bundle.node().authorities(), Disk.Access.PUBLIC);
    }
}
