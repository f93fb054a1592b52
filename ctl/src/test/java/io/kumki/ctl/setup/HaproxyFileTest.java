package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.versions.Version;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the tests with a real HAProxy can't show: versions that Debian lacks, and many members. */
class HaproxyFileTest {

    private static final Pattern CONDITIONAL =
            Pattern.compile("(?s)\\.if version_atleast\\((\\S+)\\)\n(.*?)\\.endif");

    /** By the configuration.txt of each version. An older one refuses the keyword, or its value. */
    @ParameterizedTest
    @CsvSource({
        "3.1, false, false, false",
        "3.2, true, false, false",
        "3.3, true, true, false",
        "3.4, true, true, true",
        "3.5, true, true, true"
    })
    void eachVersionReadsOnlyWhatItKnows(
            String version, boolean bothFamilies, boolean noSni, boolean realRoot) {
        Version running = Version.in(version).orElseThrow();

        String read =
                CONDITIONAL
                        .matcher(file(3))
                        .replaceAll(block ->
                                Version.in(block.group(1)).orElseThrow().isNewerThan(running)
                                        ? ""
                                        : "$2");

        assertThat(read.contains("\n    dns-accept-family ipv4,ipv6\n")).isEqualTo(bothFamilies);
        assertThat(read.contains("\n    default-server no-sni-auto\n")).isEqualTo(noSni);
        assertThat(read.contains("\n    chroot /\n")).isEqualTo(realRoot);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 100})
    void fullPortsLeaveRoomForTheChecks(int members) {
        String file = file(members);
        int port = number(file, "mode tcp\n    maxconn (\\d+)");
        int reserve = number(file, ",sub\\((\\d+)\\)");

        assertThat(port).isEqualTo(4000);
        assertThat(number(file, "mode http\n    maxconn (\\d+)")).isGreaterThan(2 * members);
        assertThat(reserve).isGreaterThan(4 * members);
        assertThat(number(file, "fd-hard-limit (\\d+)"))
                .isGreaterThan(2 * (3 * port + 2 * reserve));
    }

    private static String file(int count) {
        List<HaproxyFile.Target> members =
                IntStream.rangeClosed(1, count)
                        .mapToObj(number -> new HaproxyFile.Target("n" + number, "n" + number))
                        .toList();
        return HaproxyFile.plain(members, ":5000", ":5001", "/run/haproxy/shop")
                .with("tls", HaproxyFile.tls("ca.crt"))
                .text();
    }

    private static int number(String file, String pattern) {
        Matcher found = Pattern.compile(pattern).matcher(file);
        assertThat(found.find()).as(pattern).isTrue();
        return Integer.parseInt(found.group(1));
    }
}
