package io.kumki.agent.postgres.sql;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.common.files.ForeignText;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The address that the local server was started with. It stays valid after a change of {@code
 * listen}, until the server restarts.
 *
 * @param host name, address, or the directory of its unix socket
 */
public record LocalAddress(String host, int port) {

    private static final Pattern STARTED_WITH =
            Pattern.compile("\"?--listen_addresses=([^\"]*?)\"?(?: |$)", Pattern.MULTILINE);

    /** For queries as the superuser. */
    public static LocalAddress ofSuperuser(PostgresConfig config) {
        return of(config, config.sockets().superuser() || bootstraps(config) || needsPeer(config));
    }

    /** For connections as the replication role. */
    static LocalAddress ofReplication(PostgresConfig config) {
        return of(config, config.sockets().replication() || bootstraps(config));
    }

    /** A restored cluster may have other passwords, so the agent uses its private socket. */
    private static boolean bootstraps(PostgresConfig config) {
        return Files.exists(config.files().dataDir().resolve(KumkiFile.SAVED_ACCESS.text()));
    }

    /** Whether the superuser has no password, and the agent has written it a {@code peer} rule. */
    private static boolean needsPeer(PostgresConfig config) {
        if (config.superuser().password().isPresent() || !config.pgHba().isEmpty()) {
            return false;
        }
        String role = config.superuser().username().orElse(System.getProperty("user.name"));
        String rule = "\nlocal all " + Sql.identifier(role) + " peer";
        return Stream.of(config.files().configDir(), config.files().dataDir())
                .flatMap(directory -> read(directory.resolve("pg_hba.conf")).stream())
                .findFirst()
                .filter(file -> ("\n" + file).contains(rule))
                .isPresent();
    }

    /** Empty if the file is missing or unreadable, so that the configuration decides. */
    private static Optional<String> read(Path file) {
        try {
            return Optional.of(ForeignText.read(file));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static LocalAddress of(PostgresConfig config, boolean bySocket) {
        Path dataDir = config.files().dataDir();
        Optional<PostmasterPid> running =
                PostmasterPid.read(dataDir)
                        .filter(file -> file.port() > 0 && !file.singleUser() && !file.ofUpgrade());
        int port = running.map(PostmasterPid::port).orElse(config.listen().port());
        if (bySocket) {
            Optional<String> directory =
                    running.flatMap(PostmasterPid::socketDirectory)
                            .or(() -> configuredDirectory(config));
            if (directory.isPresent()) {
                return new LocalAddress(directory.get(), port);
            }
        }
        String addresses =
                running.flatMap(_ -> startedWith(dataDir)).orElse(config.listen().addresses());
        return new LocalAddress(tcpHost(addresses), port);
    }

    private static Optional<String> configuredDirectory(PostgresConfig config) {
        return Arrays.stream(
                        config.parameters()
                                .getOrDefault("unix_socket_directories", "")
                                .split(",", -1))
                .map(String::strip)
                .filter(directory -> directory.startsWith("/"))
                .findFirst();
    }

    /** The {@code listen_addresses} on the command line of the last start. Blocks. */
    public static Optional<String> startedWith(Path dataDir) {
        return read(dataDir.resolve("postmaster.opts"))
                .flatMap(line ->
                        STARTED_WITH
                                .matcher(line)
                                .results()
                                .map(match -> match.group(1))
                                .reduce((_, later) -> later));
    }

    /** The host at which a server with these {@code listen_addresses} answers locally. */
    static String tcpHost(String listenAddresses) {
        List<String> addresses =
                Arrays.stream(listenAddresses.split(",", -1)).map(String::strip).toList();
        boolean everywhere =
                addresses.stream()
                        .anyMatch(List.of("*", "localhost", "0.0.0.0", "127.0.0.1")::contains);
        String first = addresses.getFirst();
        return everywhere || first.isEmpty() ? "localhost" : first;
    }

    /** Whether the host is the directory of a unix socket. */
    public boolean socket() {
        return host.startsWith("/");
    }
}
