package io.kumki.ctl.setup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The files for applications, HAProxy and Prometheus. */
public final class ClientFiles {

    /** Probes only a silent connection, so it ends none whose server is alive. */
    private static final String LIBPQ =
            "connect_timeout=3&keepalives_idle=10&keepalives_interval=5&keepalives_count=4";

    private static final String JDBC = "connectTimeout=2&tcpKeepAlive=true";

    /**
     * The kernel also ends a connection whose server has read nothing for 5 s, as behind a lock.
     */
    private static final String LIBPQ_WITH_TIMEOUT =
            "connect_timeout=3&tcp_user_timeout=5000&keepalives_idle=2&keepalives_interval=1";

    /**
     * pgjdbc can't tell a dead machine from a long query. This limit outlasts a fast failover
     * behind a pooler.
     */
    private static final String JDBC_WITH_TIMEOUT = "connectTimeout=2&socketTimeout=7";

    /** The variables whose time limits depend on the release that first wrote the file. */
    private static final Pattern OLD_VARIABLE =
            Pattern.compile("(?m)^((?:POOLER|DIRECT)(?:_JDBC)?_URL)='[^?']*\\?([^']*)'");

    private static final String KEPT_LIMITS =
            "\n# Some of these strings end long work, because they keep their tcp_user_timeout or socketTimeout. Use the BATCH strings for that.";

    private static final Pattern WRITE_ADDRESS = Pattern.compile("(?m)^\\s*bind\\s+(\\S*):5000\\b");

    private ClientFiles() {}

    /** The application's connection string for HAProxy's port 5000, without its password. */
    public static String firstUrl(Description cluster) {
        return firstUrl(cluster.clients(), cluster.clients().haproxyHost());
    }

    private static String firstUrl(Clients application, String haproxy) {
        return "postgresql://%s@%s:5000/%s?sslmode=verify-full&sslrootcert=ca.crt"
                .formatted(application.role(), haproxy, application.database());
    }

    /** The application's connection string with all members, for libpq and without its password. */
    public static String url(Description cluster, int port) {
        return url(cluster, port, LIBPQ);
    }

    private static String url(Description cluster, int port, String limits) {
        return "postgresql://%s@%s/%s?sslmode=verify-full&sslrootcert=ca.crt&%s%s"
                .formatted(
                        cluster.clients().role(),
                        String.join(",", hosts(cluster, port)),
                        cluster.clients().database(),
                        limits,
                        port == Machine.POOLER_PORT ? "" : "&target_session_attrs=read-write");
    }

    private static String jdbcUrl(Description cluster, int port, String limits) {
        return "jdbc:postgresql://%s/%s?user=%s&sslmode=verify-full&sslrootcert=ca.crt&%s%s"
                .formatted(
                        String.join(",", hosts(cluster, port)),
                        cluster.clients().database(),
                        cluster.clients().role(),
                        limits,
                        port == Machine.POOLER_PORT ? "" : "&targetServerType=primary");
    }

    private static List<String> hosts(Description cluster, int port) {
        return hosts(cluster.layout().servingClients(), port);
    }

    private static List<String> hosts(List<Machine> machines, int port) {
        return machines.stream().map(machine -> machine.address() + ":" + port).toList();
    }

    /**
     * The connection strings of an application, as variables for a shell.
     *
     * @param password empty if it isn't known
     */
    public static String connections(
            Description installed, Clients application, Optional<String> password) {
        return connections(installed, application, password, Map.of());
    }

    /**
     * @param kept the time limits that variables already have
     */
    private static String connections(
            Description installed,
            Clients application,
            Optional<String> password,
            Map<String, String> kept) {
        Description cluster =
                new Description(
                        installed.name(),
                        installed.layout(),
                        application,
                        installed.options(),
                        installed.revision());
        Template file = new Template("connections.env");
        Map.of("POOLER", Machine.POOLER_PORT, "DIRECT", Machine.POSTGRES_PORT)
                .forEach((way, port) -> {
                    String libpq = way + "_URL";
                    String jdbc = way + "_JDBC_URL";
                    file.with(libpq, url(cluster, port, kept.getOrDefault(libpq, LIBPQ)))
                            .with(jdbc, jdbcUrl(cluster, port, kept.getOrDefault(jdbc, JDBC)))
                            .with(libpq + "_WITH_TIMEOUT", url(cluster, port, LIBPQ_WITH_TIMEOUT))
                            .with(
                                    jdbc + "_WITH_TIMEOUT",
                                    jdbcUrl(cluster, port, JDBC_WITH_TIMEOUT));
                });
        boolean limited =
                kept.values().stream()
                        .anyMatch(limits ->
                                limits.matches(".*(tcp_user_timeout|socketTimeout)=[1-9].*"));
        return file.with("kept", limited ? KEPT_LIMITS : "")
                .with("name", cluster.name())
                .with("haproxy", installed.clients().haproxyHost())
                .with("role", cluster.clients().role())
                .with("database", cluster.clients().database())
                .with(
                        "password",
                        password.map(text ->
                                        "export PGPASSWORD='" + text.replace("'", "'\\''") + "'")
                                .orElse("# The password is unchanged."))
                .with("HAPROXY_URL", firstUrl(application, installed.clients().haproxyHost()))
                .with("BATCH_URL", url(cluster, Machine.POSTGRES_PORT))
                .with("BATCH_JDBC_URL", jdbcUrl(cluster, Machine.POSTGRES_PORT, JDBC))
                .text();
    }

    /** Applications may have copied these strings, so a new file must behave as they do. */
    private static Map<String, String> limitsIn(Path file) {
        Map<String, String> limits = new TreeMap<>();
        OLD_VARIABLE
                .matcher(Files.exists(file) ? Disk.read(file) : "")
                .results()
                .forEach(variable ->
                        limits.put(
                                variable.group(1),
                                Stream.of(variable.group(2).split("&", -1))
                                        .filter(option ->
                                                option.matches(
                                                        "(?i)\\w*(timeout|keepalive)\\w*=\\w+"))
                                        .collect(Collectors.joining("&"))));
        limits.values().removeIf(String::isEmpty);
        return limits;
    }

    /** Any machine's bundle gives the same files. */
    static void write(Path directory, Bundle bundle) throws IOException {
        Description cluster = bundle.cluster();
        Path haproxy = directory.resolve("haproxy.cfg");
        Disk.write(haproxy, haproxy(cluster, haproxy), Disk.Access.PUBLIC);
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
                        limitsIn(directory.resolve("connections.env"))),
                Disk.Access.PRIVATE);
        Disk.write(directory.resolve("ca.crt"), bundle.node().authorities(), Disk.Access.PUBLIC);
    }

    /** An existing file keeps its address, because clients on other machines may use it. */
    private static String haproxy(Description cluster, Path old) {
        Matcher kept = WRITE_ADDRESS.matcher(Files.exists(old) ? Disk.read(old) : "");
        return HaproxyFile.installed(
                cluster,
                cluster.clients()
                        .haproxy()
                        .orElse(kept.find() ? kept.group(1) : cluster.clients().haproxyHost()));
    }
}
