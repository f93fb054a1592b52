package io.kumki.agent.postgres.rejoin.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.TestServer;
import io.kumki.agent.postgres.rejoin.copy.Clone;
import io.kumki.ha.model.ClonePurpose;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A volume that is mounted at or inside the data directory. An IT couldn't mount it: it isn't root.
 */
@Tag("extra")
class MountPointsTest {

    @TempDir Path base;

    @Test
    void onlyAMethodThatKeepsTheDataIsCalled() throws IOException {
        TestServer server = TestServer.at(base, "the data");
        Path control =
                Files.createDirectories(server.dataDir.resolve("global")).resolve("pg_control");
        Files.write(control, new byte[8192]);
        Path wal = Files.createDirectory(server.dataDir.resolve("pg_wal"));
        Path volume = Files.createDirectory(base.resolve("volume"));
        assumeTrue(run("mount", "--bind", volume.toString(), wal.toString()), "needs to mount");
        try {
            Clone clone = server.cloning();
            assertThat(clone.prepare(Optional.empty(), Optional.empty(), ClonePurpose.REINITIALIZE))
                    .asString()
                    .contains("pg_wal is or contains a mount point");

            server.replicaMethod("false", new TreeMap<>(Map.of("no_leader", true)));
            server.replicaMethod(
                    "true", new TreeMap<>(Map.of("no_leader", true, "keep_data", true)));
            server.replicaMethods(List.of("false"));
            assertThat(clone.run(Optional.empty(), false, new Cancellation()))
                    .asString()
                    .contains("pg_wal is or contains a mount point");

            server.replicaMethods(List.of("false", "true"));
            assertThat(clone.prepare(Optional.empty(), Optional.empty(), ClonePurpose.REINITIALIZE))
                    .asString()
                    .contains("prepared");
            assertThat(clone.run(Optional.empty(), false, new Cancellation()))
                    .asString()
                    .contains("cloned by true");
        } finally {
            run("umount", wal.toString());
        }
    }

    @Test
    void aDatabaseAtAMountPointKeepsItsWalWhenItCannotBeSetAside() throws IOException {
        Path data = Files.createDirectory(base.resolve("the data"));
        assumeTrue(run("mount", "--bind", data.toString(), data.toString()), "needs to mount");
        try {
            WorkPlace begun = WorkPlace.of(data);
            byte[] control = new byte[8192];
            Arrays.fill(control, (byte) 1);
            Files.write(
                    Files.createDirectory(data.resolve("global")).resolve("pg_control"), control);
            Path wal = Files.createDirectory(base.resolve("wal"));
            Files.createSymbolicLink(data.resolve("pg_wal"), wal);

            assertThatThrownBy(() -> SetAside.orRemove(data, Optional.of(begun)))
                    .hasMessageContaining("isn't emptied")
                    .hasMessageContaining("is a mount point");

            assertThat(Files.readSymbolicLink(data.resolve("pg_wal"))).isEqualTo(wal).exists();
        } finally {
            run("umount", data.toString());
        }
    }

    private static boolean run(String... command) {
        return Programs.run(ProgramCall.of(List.of(command))).succeeded();
    }
}
