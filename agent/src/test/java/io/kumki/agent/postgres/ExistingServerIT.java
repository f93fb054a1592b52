package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.files.DataModes;
import io.kumki.agent.postgres.files.SocketLock;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.data.SingleUserRecovery;
import io.kumki.agent.postgres.settings.AdoptedParameters;
import io.kumki.agent.postgres.sql.ConfiguredRoles;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server as an operator, a volume manager or a power failure has left it. */
class ExistingServerIT {

    @Test
    void itsLimitsAreAdoptedAndItsRewindRoleGetsItsGrants(@TempDir Path home) throws Exception {
        Map<String, String> limits =
                Map.of(
                        "max_connections",
                        "30",
                        "max_prepared_transactions",
                        "10",
                        "max_replication_slots",
                        "20",
                        "wal_level",
                        "logical");
        try (ServerFixture pg = new ServerFixture(home, "pg-1", limits).bootstrapped()) {
            assertThat(AdoptedParameters.addTo(dcs(Map.of("max_connections", 50)), pg.config))
                    .isEqualTo(
                            dcs(
                                    Map.of(
                                            "max_connections",
                                            50,
                                            "max_prepared_transactions",
                                            10,
                                            "max_replication_slots",
                                            20,
                                            "wal_level",
                                            "logical")));

            pg.sql("REVOKE EXECUTE ON FUNCTION pg_read_binary_file(text) FROM rewinder");
            assertThat(ConfiguredRoles.completeRewindGrants(pg.config, "rewinder")).isTrue();
            assertThat(ConfiguredRoles.completeRewindGrants(pg.config, "rewinder")).isFalse();

            String mayConnect = "SELECT has_database_privilege('rewinder', 'postgres', 'CONNECT')";
            pg.sql("REVOKE CONNECT ON DATABASE postgres FROM PUBLIC");
            assertThat(pg.query(mayConnect)).isEqualTo("t");
            pg.sql("REVOKE CONNECT ON DATABASE postgres FROM rewinder");
            assertThat(ConfiguredRoles.completeRewindGrants(pg.config, "rewinder")).isTrue();
            assertThat(pg.query(mayConnect)).isEqualTo("t");
        }
    }

    private static Map<String, Object> dcs(Map<String, Object> parameters) {
        return Map.of("ttl", 20, "postgresql", Map.of("parameters", parameters));
    }

    @Test
    void itStartsDespiteWrongModesAndLockFilesThatNameAnotherProcess(@TempDir Path home)
            throws Exception {
        Process other = new ProcessBuilder("cat").start();
        try (ServerFixture pg = new ServerFixture(home, "pg-1").bootstrapped()) {
            Path lock = pg.home.resolve(".s.PGSQL." + pg.port + ".lock");
            String stale = Files.readString(lock).replaceFirst("\\d+", Long.toString(other.pid()));
            Files.writeString(lock, stale);
            SocketLock.removeIfStale(pg.home, pg.port, pg.dataDir());
            assertThat(lock).as("a server listens").exists();

            expectDone(pg.server.stop(StopMode.IMMEDIATE, Optional.empty(), ShutdownListener.NONE));
            Files.writeString(pg.dataDir().resolve("postmaster.pid"), stale);
            Files.setAttribute(pg.dataDir(), "unix:mode", 02770);
            assertThat(
                            new SingleUserRecovery(
                                            () -> pg.config, new PgPrograms(pg.config::files))
                                    .run(new Cancellation()))
                    .isInstanceOf(OperationResult.Done.class);

            Files.writeString(lock, stale);
            SocketLock.removeIfStale(pg.home, pg.port, home);
            assertThat(lock).as("of another data directory").exists();

            try (var killed = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
                killed.bind(UnixDomainSocketAddress.of(pg.home.resolve(".s.PGSQL." + pg.port)));
            }
            Path key = Files.createFile(pg.dataDir().resolve("server.key"));
            Files.setAttribute(key, "unix:mode", 0660);
            Files.setAttribute(pg.dataDir(), "unix:mode", 02770);
            expectDone(pg.server.startAsPrimary(ServerFixture.LIMIT, new Cancellation()));
            assertThat(mode(pg.dataDir())).isEqualTo("rwx------");
            assertThat(mode(key)).isEqualTo("rw-------");

            Files.setAttribute(pg.dataDir(), "unix:mode", 0750);
            DataModes.correctDirectory(pg.dataDir());
            assertThat(mode(pg.dataDir())).isEqualTo("rwxr-x---");
        } finally {
            other.destroy();
        }
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
