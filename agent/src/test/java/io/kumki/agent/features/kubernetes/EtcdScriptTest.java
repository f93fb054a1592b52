package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Gives the flags of the chart's and compose's {@code etcd.sh} to each version of etcd. No server
 * starts.
 */
@Tag("extra")
class EtcdScriptTest {

    private static final String FLAG = "peer-skip-client-san-verification";
    private static final Path SHARED = Path.of(Helm.CHART, "files/etcd-join.sh");

    @ParameterizedTest
    @ValueSource(strings = {"/usr/bin/etcd", "/var/tmp/kumki-etcd-new/bin/etcd"})
    void aRealEtcdKnowsAllFlags(String program, @TempDir Path home) throws Exception {
        assumeTrue(Files.isExecutable(Path.of(program)), "NOT TESTED: run tools/deps/fetch-all");
        // etcd checks all its flags before it prints the version
        String etcd =
                """
                [ "$1" != --help ] || exec %1$s --help
                echo "$*" && exec %1$s "$@" --version
                """
                        .formatted(program);

        assertThat(start(home, etcd)).contains(FLAG, "etcd Version: ");
        assertThat(startInCompose(home, etcd)).contains(FLAG, "etcd Version: ");
    }

    /** Debian has neither 3.6, whose help has both names, nor 3.7, which has only the new one. */
    @ParameterizedTest
    @ValueSource(strings = {"--experimental-" + FLAG + " --" + FLAG, "--" + FLAG})
    void aNewerEtcdGetsNoExperimentalFlag(String known, @TempDir Path home) throws Exception {
        String etcd =
                """
                [ "$1" != --help ] || exec printf "  %%s 'false'\\n" %s
                echo "$* ${!ETCD_*}"
                """
                        .formatted(known);

        assertThat(start(home, etcd)).contains(" --" + FLAG + " ").doesNotContain("experimental");
        assertThat(startInCompose(home, etcd))
                .startsWith("--" + FLAG + " ")
                .doesNotContain("_SAN_");
    }

    @Test
    void dataThatIsForTheOpenPortsIsRefused(@TempDir Path home) throws Exception {
        assertThat(run(home, chartScript(home), "echo etcd runs", 1))
                .contains("the chart 0.7.0", "etcd.closeOldPorts=true")
                .doesNotContain("etcd runs");
        assertThat(home.resolve("old-ports-closed")).doesNotExist();
    }

    private static String start(Path home, String etcd) throws Exception {
        Files.createFile(home.resolve("old-ports-closed"));
        return run(home, chartScript(home), etcd, 0);
    }

    private static String chartScript(Path home) throws Exception {
        String script = Files.readString(Path.of(Helm.CHART, "files/etcd.sh"));
        assertThat(script).contains("volume=/var/lib/etcd ");
        return Files.readString(SHARED) + script.replace("/var/lib/etcd", home.toString());
    }

    private static String startInCompose(Path home, String etcd) throws Exception {
        String settings =
                "export ETCD_DATA_DIR=%s/data ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION=true\n"
                        .formatted(home);
        String script = Files.readString(Path.of(Helm.CHART, "../compose/etcd.sh"));
        return run(
                home, settings + script.replace("/opt/etcd-join.sh", SHARED.toString()), etcd, 0);
    }

    /** The volume has data, so the script contacts no other server. */
    private static String run(Path home, String script, String etcd, int code) throws Exception {
        Files.createDirectories(home.resolve("data/member/wal"));
        Files.setPosixFilePermissions(
                Files.writeString(home.resolve("etcd"), "#!/bin/bash\n" + etcd),
                PosixFilePermissions.fromString("rwx------"));
        ProcessBuilder call = new ProcessBuilder("bash", "-c", script).redirectErrorStream(true);
        call.environment().clear();
        call.environment()
                .putAll(
                        Map.of(
                                "PATH", home + ":/usr/bin:/bin",
                                "POD", "shop-etcd-0",
                                "NAMESPACE", "test"));
        Process bash = call.start();
        String output = new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(bash.waitFor()).as(output).isEqualTo(code);
        return output;
    }
}
