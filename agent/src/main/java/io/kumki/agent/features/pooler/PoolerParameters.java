package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.LenientValues;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/** The local server's parameters that PgBouncer's settings come from. Calls block. */
final class PoolerParameters {

    private static final List<String> OF_TLS =
            List.of("ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_min_protocol_version");
    private static final Duration RETRY = Duration.ofSeconds(30);

    /** Left free for the poolers' look-ups of passwords, and for a rewind. */
    private static final int SPARE_CONNECTIONS = 5;

    private final Map<String, String> server = new HashMap<>();
    private Deadline nextRead = Deadline.in(Duration.ZERO);

    /** Empty until the parameters are known. */
    Optional<Path> hbaFile() {
        return Optional.ofNullable(server.get("hba_file")).map(Path::of);
    }

    /** Empty until the server has answered. */
    OptionalInt major() {
        String number = server.get("server_version_num");
        return number == null
                ? OptionalInt.empty()
                : OptionalInt.of(Integer.parseInt(number) / 10_000);
    }

    void query(Connection connection) throws SQLException {
        Sql.textRows(
                        connection,
                        "SELECT name, setting FROM pg_settings WHERE name IN ('hba_file', 'server_version_num', 'max_connections') OR name LIKE '%reserved_connections' OR name LIKE 'ssl%'")
                .forEach(row -> server.put(row.get(0).orElseThrow(), row.get(1).orElse("")));
    }

    /**
     * For a server that hasn't run since the agent started. A base backup writes the control file
     * last.
     */
    void readFilesIfUnknown(PostgresConfig postgres) {
        if (hbaFile().isPresent()
                || !nextRead.passed()
                || Files.notExists(postgres.files().dataDir().resolve("global/pg_control"))) {
            return;
        }
        nextRead = Deadline.in(RETRY);
        read(postgres, "ssl")
                .flatMap(LenientValues::bool)
                .ifPresent(tls -> {
                    server.put("ssl", tls ? "on" : "off");
                    if (tls) {
                        OF_TLS.forEach(name -> server.put(name, read(postgres, name).orElse("")));
                    }
                    read(postgres, "max_connections")
                            .ifPresent(most -> server.put("max_connections", most));
                    read(postgres, "hba_file").ifPresent(file -> server.put("hba_file", file));
                });
    }

    /** During a rewind, the files may be another member's. */
    private static Optional<String> read(PostgresConfig postgres, String name) {
        return Optional.ofNullable(postgres.parameters().get(name))
                .or(() -> ServerSettings.value(new PgPrograms(postgres::files), postgres, name));
    }

    /**
     * In session mode, each client needs a connection of the server. So a pool may take all that
     * ordinary roles can have, and PgBouncer refuses further clients at their login.
     */
    void putSessionLimits(Map<String, String> values) {
        long ordinary =
                number("max_connections", 100)
                        - number("superuser_reserved_connections", 3)
                        - number("reserved_connections", 0);
        long sessions = Math.max(1, ordinary - SPARE_CONNECTIONS);
        values.put(PoolerSettings.POOL_SIZE, Long.toString(sessions));
        // the agent's console counts as a client
        values.put(PoolerSettings.MAX_CLIENTS, Long.toString(sessions + 1));
    }

    private long number(String name, long standard) {
        return LenientValues.integer(server.get(name)).orElse(standard);
    }

    /** Clients get the server's certificate. The primary is verified as a standby verifies it. */
    void putTls(Map<String, String> values, PostgresConfig postgres) {
        if ("on".equals(server.get("ssl"))) {
            Path data = postgres.files().dataDir().toAbsolutePath();
            values.put("client_tls_sslmode", "prefer");
            values.put(
                    "client_tls_cert_file",
                    data.resolve(server.getOrDefault("ssl_cert_file", "")).toString());
            values.put(
                    "client_tls_key_file",
                    data.resolve(server.getOrDefault("ssl_key_file", "")).toString());
            // Without this file, each reload reads all of the system's CAs while clients wait.
            String authority =
                    server.getOrDefault("ssl_ca_file", "").isEmpty()
                            ? "ssl_cert_file"
                            : "ssl_ca_file";
            values.put(
                    "client_tls_ca_file",
                    data.resolve(server.getOrDefault(authority, "")).toString());
            if ("TLSv1.3".equals(server.get("ssl_min_protocol_version"))) {
                values.put("client_tls_protocols", "tlsv1.3");
            }
        }
        Map<String, String> options = postgres.replication().options();
        values.put("server_tls_sslmode", options.getOrDefault("sslmode", "prefer"));
        Optional.ofNullable(options.get("sslrootcert"))
                .filter(file -> !file.equals("system"))
                .ifPresent(file ->
                        values.put(
                                "server_tls_ca_file", Path.of(file).toAbsolutePath().toString()));
    }
}
