package io.kumki.agent.start;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.check.MisleadingPath;
import io.kumki.agent.host.DataDirectoryLock;
import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataDirectoryCheck;
import io.kumki.agent.postgres.files.VolumeLock;
import io.kumki.agent.postgres.parameters.SessionLibraries;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.settings.AgentConfiguration;
import io.kumki.config.environment.OwnVariables;
import io.kumki.dcs.cluster.ClusterSize;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What an agent checks and locks before it touches its server. */
public final class StartChecks {

    private static final Logger LOG = LoggerFactory.getLogger(StartChecks.class);

    private StartChecks() {}

    public static Path runtimeBase() {
        return Path.of(System.getProperty("kumki.runtime-directory", "/dev/shm"));
    }

    /** Before anything is asked or touched. */
    public static Optional<DataDirectoryLock> lock(Path dataDir) throws RefusedConfigException {
        try {
            Optional<DataDirectoryLock> lock =
                    DataDirectoryLock.take(RuntimeDirectory.of(runtimeBase(), dataDir));
            if (lock.isEmpty()) {
                throw new RefusedConfigException(
                        "postgresql.data_dir = "
                                + dataDir
                                + ": another kumki agent of this machine works there; stop it, or give"
                                + " this one a directory of its own");
            }
            return lock;
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("the data directory can't be locked against a second agent");
            return Optional.empty();
        }
    }

    /** Against an agent or a server that can't be seen from here; see {@link VolumeLock}. */
    public static Optional<VolumeLock> lockVolume(Path dataDir) throws RefusedConfigException {
        return switch (VolumeLock.take(dataDir)) {
            case VolumeLock.Outcome.Held(VolumeLock held) -> Optional.of(held);
            case VolumeLock.Outcome.Refused(String reason) ->
                    throw new RefusedConfigException(
                            "postgresql.data_dir = " + dataDir + ": " + reason);
            case VolumeLock.Outcome.Impossible(String reason) -> {
                LOG.atWarn()
                        .addKeyValue("error", reason)
                        .log(
                                "can't lock the data directory's volume: the agent won't notice a"
                                        + " second container or machine that uses it");
                yield Optional.empty();
            }
        };
    }

    public static void refuseUnfit(AgentConfiguration configuration) throws RefusedConfigException {
        Path dataDir = configuration.postgres().files().dataDir();
        try {
            int major = new PgPrograms(() -> configuration.postgres().files()).binaryMajor();
            Optional<String> problem = DataDirectoryCheck.problem(dataDir, major, place());
            if (problem.isPresent()) {
                throw new RefusedConfigException(
                        "postgresql.data_dir = " + dataDir + ": " + problem.get());
            }
        } catch (IOException e) {
            throw new RefusedConfigException(
                    "postgresql.data_dir = " + dataDir + " can't be looked at: " + e);
        }
    }

    private static DataDirectoryCheck.Place place() {
        return System.getenv().containsKey(OwnVariables.IMAGE)
                ? DataDirectoryCheck.Place.IMAGE
                : DataDirectoryCheck.Place.MACHINE;
    }

    public static void requireCitus(PostgresConfig postgres) throws RefusedConfigException {
        Optional<Path> libraries =
                SessionLibraries.lacking(
                        "citus",
                        postgres.parameters(),
                        new PgPrograms(postgres::files).path("postgres"));
        if (libraries.isPresent()) {
            throw new RefusedConfigException(
                    "citus: this PostgreSQL has no Citus (citus.so isn't in "
                            + libraries.get()
                            + "). Install the Citus package for this major version, or remove the citus settings");
        }
    }

    /** Why this node must neither join nor create the cluster; empty if it may. */
    static Optional<String> joinRefusal(
            ClusterView cluster, NodeConfig node, PostgresConfig postgres) {
        Optional<String> misleading = MisleadingPath.of(node);
        if (misleading.isPresent() && cluster.systemIdentifier().isEmpty()) {
            return Optional.of(
                    misleading.get() + ", and no cluster has this name. Remove the character");
        }
        MemberName name = new MemberName(postgres.memberName());
        // a node with data may have the newest commits, so it is never refused
        return MisleadingPath.ofMember(node)
                .filter(_ -> cluster.member(name).isEmpty())
                .map(finding -> finding + ", and this member has no data yet. Remove the character")
                .or(() -> ClusterSize.refusal(cluster, name))
                .filter(_ -> Files.notExists(postgres.files().dataDir().resolve("PG_VERSION")));
    }

    /** The system identifier of the local data; empty if there is none. Blocks. */
    static Optional<String> systemIdentifier(PostgresConfig postgres) {
        Path dataDir = postgres.files().dataDir();
        try {
            return Files.exists(dataDir.resolve("global/pg_control"))
                    ? Optional.of(
                            ControlFile.read(new PgPrograms(postgres::files), dataDir)
                                    .systemIdentifier())
                    : Optional.empty();
        } catch (IOException e) {
            // such data is never started, and the loop says why
            LOG.atDebug().addKeyValue("error", e.getMessage()).log("can't read pg_control");
            return Optional.empty();
        }
    }
}
