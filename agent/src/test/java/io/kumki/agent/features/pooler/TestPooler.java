package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.NewestPrograms;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.config.HostPort;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.cluster.MemberName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** A real PgBouncer with the agent's settings, but without an agent. It ends when it is closed. */
final class TestPooler implements AutoCloseable {

    static final Path OLDEST = Path.of("/usr/sbin/pgbouncer");
    static final Path NEWEST = NewestPrograms.PGBOUNCER;

    private final HostPort listen = new HostPort("127.0.0.1", FreePort.next());
    private final Problems problems = new Problems();
    private final Path home;
    private final PoolerSettings settings;
    private final SharedFiles files;
    private final PoolerProcess process;

    /** Each pool has one server connection, so all clients share it. */
    TestPooler(Path directory, Path program, String mode) throws IOException {
        this(directory, program, Map.of("pool_mode", mode, "default_pool_size", "1"));
    }

    TestPooler(Path directory, Path program, Map<String, String> parameters) throws IOException {
        require(program);
        home = Files.createDirectories(directory.resolve("primary"));
        settings =
                new PoolerSettings(
                        program.toString(),
                        listen,
                        Optional.empty(),
                        Optional.empty(),
                        Duration.ofSeconds(2),
                        Duration.ZERO,
                        Optional.empty(),
                        new TreeMap<>(parameters));
        files = new SharedFiles(directory, problems, Optional.empty());
        process = new DetachedPooler(home, Optional.empty(), () -> {});
    }

    static void require(Path program) {
        assumeTrue(
                Files.isExecutable(program),
                "NOT TESTED: there is no " + program + "; run tools/deps/fetch-all");
    }

    /** Updates the files, and then starts or reloads PgBouncer. */
    SharedFiles.Revision leadTo(ServerFixture server) throws IOException, InterruptedException {
        return leadTo(server, server.config);
    }

    SharedFiles.Revision leadTo(ServerFixture server, PostgresConfig config)
            throws IOException, InterruptedException {
        SharedFiles.Revision revision =
                files.update(
                        new SharedFiles.Inputs(
                                settings, config, Optional.of("started"), true, false),
                        new SharedFiles.Usage(Optional.empty(), Set.of()));
        assertThat(problems.all()).isEmpty();
        Target target =
                new Target(new MemberName(server.name), new HostPort("127.0.0.1", server.port));
        Files.writeString(
                process.ini(),
                PoolerDriver.heading(settings.program())
                        + """
                        [pgbouncer]
                        listen_addr = 127.0.0.1
                        listen_port = %s
                        unix_socket_dir = %2$s
                        pidfile = %2$s/pgbouncer.pid
                        %%include %2$s/../settings.ini
                        """
                                .formatted(listen.port(), home)
                        + target.heading()
                        + target.databases("postgres"));
        if (process.runs()) {
            try (AdminConsole admin = console()) {
                admin.run("RELOAD");
                admin.run("RECONNECT");
            }
        } else {
            process.start(settings.program(), listen);
        }
        return revision;
    }

    String settingsFile() throws IOException {
        return Files.readString(home.resolveSibling(SharedFiles.SETTINGS));
    }

    AdminConsole console() throws IOException {
        return new AdminConsole(home.resolve(".s.PGSQL." + listen.port()));
    }

    /** As the role {@code app}, whose password is its name. */
    Connection connect(String options) throws SQLException {
        return connectTo("postgres", options);
    }

    Connection connectTo(String database, String options) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://%s/%s?socketTimeout=60&%s".formatted(listen, database, options),
                "app",
                "app");
    }

    void stop() throws IOException {
        try {
            process.stop();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        stop();
    }
}
