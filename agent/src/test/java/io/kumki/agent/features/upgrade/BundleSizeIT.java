package io.kumki.agent.features.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("release")
class BundleSizeIT {
    @Test
    void theNamesOfRelationsAndCatalogsNeedNoRoomInTheHeap(@TempDir Path home) {
        ProgramRun run =
                Programs.run(
                        ProgramCall.of(
                                        List.of(
                                                Path.of(
                                                                System.getProperty("java.home"),
                                                                "bin",
                                                                "java")
                                                        .toString(),
                                                "-Xmx10m",
                                                "-XX:+UseSerialGC",
                                                "-XX:TieredStopAtLevel=1",
                                                "-cp",
                                                System.getProperty("java.class.path"),
                                                BundleSizeIT.class.getName(),
                                                home.toString(),
                                                "30000"))
                                .within(Duration.ofMinutes(5)));

        assertThat(run.output()).isEqualToIgnoringWhitespace("linked 30000");
    }

    /** Takes a directory, and the number of linked relations and of other files. */
    static void main(String[] arguments) throws Exception {
        UpgradeShelf leader = old(Path.of(arguments[0], "leader"));
        UpgradeShelf standby = old(Path.of(arguments[0], "standby"));
        Path next = Files.createDirectories(leader.next().resolve("base/5"));
        Files.writeString(leader.next().resolve("PG_VERSION"), "18");
        for (int i = 0; i < Integer.parseInt(arguments[1]); i++) {
            Files.createFile(standby.live().resolve("base/5/" + i));
            Files.createLink(
                    next.resolve("1" + i), Files.createFile(leader.live().resolve("base/5/" + i)));
            Files.createFile(next.resolve("2" + i));
        }
        SecretKey key = TransferKeys.oneTimeKey();
        BundleWriter.write(leader, key);
        String digest = BundleWriter.digest(Files.move(leader.bundle(), standby.bundle()));
        System.out.println("linked " + BundleReader.read(standby, digest, key, () -> {}));
    }

    private static UpgradeShelf old(Path data) throws Exception {
        Files.createDirectories(data.resolve("base/5"));
        Files.writeString(data.resolve("PG_VERSION"), "15");
        UpgradeShelf shelf = UpgradeShelf.of(data);
        shelf.open();
        shelf.touch(18);
        return shelf;
    }
}
