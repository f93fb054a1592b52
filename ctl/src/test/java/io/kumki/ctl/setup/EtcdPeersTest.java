package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.install.system.LocalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the step before etcd's start with the help text of each version. Debian has neither 3.6,
 * whose help has both names, nor 3.7, which has only the new one.
 */
class EtcdPeersTest {

    private static final String OLD_FLAG = "--experimental-peer-skip-client-san-verification";
    private static final String NEW_FLAG = "--peer-skip-client-san-verification";
    private static final String OLD = "ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION";
    private static final String NEW = "ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION";

    @ParameterizedTest
    @CsvSource({
        "fd00::, " + OLD_FLAG + ", " + OLD,
        "fd00::, " + OLD_FLAG + " " + NEW_FLAG + ", " + NEW,
        "fd00::, " + NEW_FLAG + ", " + NEW,
        "10.0.0., " + NEW_FLAG + ", ''"
    })
    void etcdGetsOneNameThatItKnows(
            String network, String flags, String expected, @TempDir Path home) throws IOException {
        Workplace place = new Workplace(home);
        place.succeed("init shop a=%1$s1 b=%1$s2 c=%1$s3 --no-backups".formatted(network));
        place.install("a");
        Path unit = place.installed("etc/systemd/system/etcd.service.d/peers.conf");
        // a later installation adds the file to a machine that lacks it
        Files.delete(unit);
        place.install("a");
        Files.setPosixFilePermissions(
                Files.writeString(
                        home.resolve("etcd"), "#!/bin/sh\nprintf \"  %s 'false'\\n\" " + flags),
                PosixFilePermissions.fromString("rwx------"));
        Path settings = place.installed("etc/default/etcd");
        Path chosen = home.resolve("chosen");
        String script =
                Files.readString(unit)
                        .replaceFirst("(?s).*/bin/sh -c '([^']*)'.*", "$1")
                        .replace("\\\n", " ")
                        .replace("/etc/default/etcd", settings.toString())
                        .replace("/run/kumki-etcd.env", chosen.toString());

        LocalProgram step =
                LocalProgram.run(
                        Map.of("PATH", home + ":/usr/bin:/bin"), List.of("sh", "-c", script), "");

        assertThat(step.exitCode()).as(step.errors()).isZero();
        // the later file wins, and etcd ignores an empty value
        Map<String, String> variables = new TreeMap<>();
        (Files.readString(settings) + Files.readString(chosen))
                .lines()
                .filter(line -> line.contains("_SAN_"))
                .map(line -> line.split("=", -1))
                .forEach(pair -> variables.put(pair[0], pair[1]));
        variables.values().removeIf(String::isEmpty);
        assertThat(variables).isEqualTo(expected.isEmpty() ? Map.of() : Map.of(expected, "true"));
    }
}
