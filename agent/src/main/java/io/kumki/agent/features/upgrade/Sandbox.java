package io.kumki.agent.features.upgrade;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.isolated.IsolatedServer;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.sql.SessionSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Runs PostgreSQL's programs for an upgrade. Each of its servers is an {@link IsolatedServer} with
 * the member's configuration files. Calls block.
 */
public final class Sandbox implements AutoCloseable {

    private static final Duration LIMIT = Duration.ofDays(1);

    /** Below the step's limit, so that the step sees the program's progress in time. */
    private static final Duration SYNC_STALL = Duration.ofMinutes(5);

    private final PostgresConfig config;
    private final UpgradeShelf shelf;
    private final String superuser;
    private final Cancellation cancellation;

    private final ServerHome home;

    private final Map<Integer, ServerSetup> installations = new HashMap<>();

    public Sandbox(
            PostgresConfig config, UpgradeShelf shelf, String superuser, Cancellation cancellation)
            throws IOException {
        this.config = config;
        this.shelf = shelf;
        this.superuser = superuser;
        this.cancellation = cancellation;
        this.home = ServerHome.create(PostmasterPid.UPGRADE_SOCKETS);
    }

    /** Work on a running server. */
    @FunctionalInterface
    public interface Visitor {
        void visit(Queries server) throws IOException, SQLException;
    }

    ServerSetup of(int major) {
        return installations.computeIfAbsent(major, _ -> new ServerSetup(config, major));
    }

    Path home() {
        return home.path();
    }

    /** Creates an empty cluster that is like the old one. */
    public void initdb(OldCluster like, int major, Path data) throws IOException {
        run(
                "initdb",
                call(major, "initdb", "--pgdata=" + data, "--no-sync", "--auth=reject")
                        .plus(like.initdbOptions(major)));
    }

    /** Writes all files of a stopped cluster to disk. */
    public void sync(Path data) throws IOException {
        int major = DataDirectories.major(data);
        // one flush for each of a thousand files takes seconds
        run(
                "initdb --sync-only",
                call(major, "initdb", "--sync-only", "--pgdata=" + data)
                        .plus(major >= 17 ? List.of("--sync-method=syncfs") : List.of())
                        .idleAtMost(SYNC_STALL));
    }

    /** Starts a server with these further settings, and stops it cleanly after the visit. */
    public void visit(Path data, List<String> more, Visitor visitor)
            throws IOException, SQLException {
        Queries queries =
                new Queries(home.target(data, Optional.of(superuser), "template1", "upgrade"));
        server(data)
                .visit(
                        Stream.concat(settings(data).stream(), more.stream()).toList(),
                        cancellation,
                        () -> visitor.visit(queries));
    }

    /** The value that a stopped cluster would start with outside the sandbox. */
    String configured(Path data, String name) throws IOException {
        int major = DataDirectories.major(data);
        return run(
                        "postgres -C " + name,
                        call(
                                major,
                                "postgres",
                                "-C",
                                name,
                                "-D",
                                data.toString(),
                                "--config_file=" + server(data).configFile()))
                .stdout()
                .strip();
    }

    private IsolatedServer server(Path data) {
        return new IsolatedServer(
                of(DataDirectories.major(data)),
                data,
                home,
                config.files().dataDir(),
                Map.of(MarkedProcesses.OF_UPGRADE.variable(), shelf.shelf().toString()));
    }

    /** The options of the servers that pg_upgrade starts. */
    String options(Path data) throws IOException {
        return server(data).options(settings(data));
    }

    private List<String> settings(Path data) {
        return data.equals(shelf.live()) ? List.of() : List.of("archive_mode=off", "fsync=off");
    }

    /** A program of that version. As a client, it connects to the server that this sandbox runs. */
    ProgramCall call(int major, String program, String... arguments) {
        return of(major)
                .programs()
                .call(program, arguments)
                .with(MarkedProcesses.OF_UPGRADE.variable(), shelf.shelf().toString())
                .with("PGHOST", home.path().toString())
                .with("PGPORT", Integer.toString(ServerHome.PORT))
                .with("PGUSER", superuser)
                .with("PGOPTIONS", SessionSettings.forSuperusersPrograms(major))
                .in(shelf.shelf())
                .within(LIMIT)
                .cancelledBy(cancellation);
    }

    static ProgramRun run(String name, ProgramCall call) throws IOException {
        ProgramRun run = Programs.run(call);
        if (!run.succeeded()) {
            throw new IOException(name + " failed: " + run.summary());
        }
        return run;
    }

    @Override
    public void close() throws IOException {
        home.close();
    }
}
