package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What Kumki 0.7.0 and earlier wrote gets today's format, and its clients keep what they use. */
class FormatUpgradeTest {

    private static final String INIT =
            "init shop " + Workplace.MACHINES + " --backups /mnt/backups --pooler session";
    private static final String RENEW = "certificates renew";

    private final Workplace place;
    private final Path description;
    private final Path haproxy;
    private final Path connections;

    FormatUpgradeTest(@TempDir Path home) {
        place = new Workplace(home);
        description = place.directory().resolve("cluster.yml");
        haproxy = place.directory().resolve("clients/haproxy.cfg");
        connections = place.directory().resolve("clients/connections.env");
    }

    @Test
    void theOptionForEditionsIsRefused() throws IOException {
        Result result = place.run(INIT + " --edition 0.6");

        assertThat(result.exitCode()).isNotZero();
        assertThat(result.err()).contains("--edition");
        assertThat(place.directory()).doesNotExist();
    }

    @Test
    void aClientNameOpensTheDirectPortsAndSaysSo() throws IOException {
        assertThat(place.run(INIT + " --client-name 10.0.1.100").out())
                .contains("5000 and 5001 listen on all addresses", "5002 on 127.0.0.1");

        renewWithoutClientsFiles();

        assertThat(binds()).containsExactly(":5000", ":5001", "127.0.0.1:5002");
    }

    @Test
    void aLaterClientNameOpensNothing() throws IOException {
        place.succeed(INIT);
        Workplace.edit(description, "client_names: .*", "client_names: [db.example.com]");

        place.succeed(RENEW);

        assertThat(binds()).hasSize(3).allMatch(address -> address.startsWith("127.0.0.1:"));
    }

    @ParameterizedTest
    @CsvSource({
        "'', '', 127.0.0.1",
        "'', 'bind :5002', ''",
        "127.0.0.1, 'bind 127.0.0.1:5002', 127.0.0.1",
        "10.0.1.7, '', 127.0.0.1"
    })
    void anEarlierDirectoryKeepsItsAddresses(String direct, String poolerLine, String pooler)
            throws IOException {
        place.init();
        place.describeAsBefore("edition: 2");
        Files.writeString(haproxy, "listen write\r\n    bind " + direct + ":5000\r\n" + poolerLine);

        place.succeed(RENEW);
        renewWithoutClientsFiles();

        assertThat(binds()).containsExactly(direct + ":5000", direct + ":5001", pooler + ":5002");
    }

    @ParameterizedTest
    @ValueSource(strings = {"connectTimeout=3", "connectTimeout=2&socketTimeout=60"})
    void anEarlierDirectoryKeepsItsTimeLimits(String limits) throws IOException {
        place.init();
        place.describeAsBefore("edition: 2");
        String old =
                Files.readAllLines(connections).stream()
                        .filter(line -> line.startsWith("DIRECT_JDBC_URL="))
                        .findFirst()
                        .orElseThrow()
                        .replace(TimeLimits.FOR_LONG_WORK.jdbc(), limits);
        Files.writeString(connections, old + "\n");

        place.succeed(RENEW);
        renewWithoutClientsFiles();

        assertThat(Files.readAllLines(connections))
                .contains(old)
                .anyMatch(line -> line.contains(limits));
        assertThat(Files.readString(connections).contains("Some of these strings end long work"))
                .isEqualTo(limits.contains("socketTimeout"));
    }

    @ParameterizedTest
    @CsvSource({
        "edition: 0.4, :5000, tcpKeepAlive=true",
        "edition: 0.5, :5000, socketTimeout=7",
        "'edition: 0.6', 127.0.0.1:5000, tcpKeepAlive=true",
        "'edition: 0.5\noverrides: {direct_address: 10.0.1.7, DIRECT_JDBC_URL: socketTimeout=9}', 10.0.1.7:5000, socketTimeout=9"
    })
    void aRecordedEditionBecomesExplicitValues(String lines, String address, String limit)
            throws IOException {
        place.succeed(INIT);
        place.describeAsBefore(lines);

        assertThat(place.run(RENEW).out()).contains("to format 3", "pooler: true");
        assertThat(renewWithoutClientsFiles()).doesNotContain("format 3");

        assertThat(description).content().contains("\nformat: 3").doesNotContain("edition");
        assertThat(binds()).startsWith(address).endsWith("127.0.0.1:5002");
        assertThat(connections)
                .content()
                .containsPattern("(?m)^DIRECT_JDBC_URL=.*" + limit)
                .contains("HAPROXY_POOLER_URL=");
    }

    @Test
    void anEarlierDirectoryGetsFastFailoverAndNamesTheStepForItsCluster() throws IOException {
        place.succeed(INIT + " --no-fast-failover");
        place.describeAsBefore("edition: 0.6");

        assertThat(place.run(RENEW).out()).contains("edit-config -s fast_failover=null");

        assertThat(description).content().contains("\nfast_failover: true");
    }

    @Test
    void theStringsOfFourGainKeepalives() throws IOException {
        place.succeed(INIT);
        place.describeAsBefore("");
        Workplace.edit(connections, "(?m)^DIRECT_URL=.*", "DIRECT_URL='x?connect_timeout=3'");

        place.succeed(RENEW);

        assertThat(connections).content().containsPattern("(?m)^DIRECT_URL=.*keepalives_idle");
    }

    @Test
    void aDirectoryOfFiveNeedsNoClientsFiles() throws IOException {
        place.succeed(INIT);
        place.describeAsBefore("edition: 2");
        Workplace.edit(description, "the next keys", "the next four");

        assertThat(renewWithoutClientsFiles()).contains("these values are a guess");
        assertThat(renewWithoutClientsFiles()).doesNotContain("guess");

        assertThat(binds()).containsExactly(":5000", ":5001", "127.0.0.1:5002");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "edition: 2", "edition: 2 # 0.5", "edition: 2 # 0.6"})
    void aMachineWithAnEarlierRecordTakesANewBundle(String line) throws IOException {
        place.succeed(INIT);
        place.install("pg-1");
        Path record = place.installed("etc/kumki/installed/cluster.yml");
        Workplace.edit(record, "pooler:.*", "");
        Workplace.edit(record, "format:.*", line);
        place.describeAsBefore("edition: '0.6'");
        place.succeed(RENEW);

        assertThat(place.install("pg-1")).doesNotContain("Warning");

        assertThat(record).content().contains("format: 3").doesNotContain("edition");
        assertThat(place.setting("pgbouncer.enabled")).isEqualTo(true);
    }

    @Test
    void aRefusedChangeConvertsNothing() throws IOException {
        place.succeed(INIT);
        place.describeAsBefore("edition: '0.5'");

        place.refuses("pg-9", () -> place.run("machine remove pg-9"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"edition: '0.4'", "edition: 0.6\noverrides: {storage_values: literal}"})
    void aValueThatQuotesCannotEncloseSurvives(String lines) throws IOException {
        place.succeed(INIT);
        place.describeAsBefore(lines);
        Files.writeString(
                place.directory().resolve("secrets/storage.conf"),
                "repo1-type=s3\nrepo1-s3-key-secret=#it's \"x\"\n");
        Path change = Files.writeString(place.directory().resolve("change"), "repo1-s3-bucket=b");

        for (String command : List.of(RENEW, "storage change " + change, RENEW)) {
            place.succeed(command);
            assertThat(place.bundle("pg-1").storage().values())
                    .containsEntry("repo1-s3-key-secret", "#it's \"x\"");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "correct horse #7 staple",
                "\"correct horse #7 staple\"\n# Changed in revision 1"
            })
    void aStorageFileOfFourIsReadAsItWasWritten(String written) throws IOException {
        place.init();
        place.describeAsBefore("");
        String key = "repo1-sftp-private-key-passphrase";
        Files.writeString(
                place.directory().resolve("secrets/storage.conf"),
                "repo1-type=sftp\n" + key + "=" + written + "\n");
        Path change = Files.writeString(place.directory().resolve("change"), "repo1-sftp-host=b");

        for (String command : List.of(RENEW, "storage change " + change, RENEW)) {
            place.succeed(command);
            assertThat(place.bundle("pg-1").storage().values())
                    .containsEntry(key, "correct horse #7 staple");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "edition: 9 | but must be 0.4, 0.5 or 0.6",
                "format: 4 | A later format needs a newer Kumki",
                "'' | the key format is missing",
                "'format: 3\nedition: 0.6' | the key 'edition' is unknown",
                "'format: 3\noverrides: {direct_adress: x}' | Did you mean direct_address?",
                "'format: 3\noverrides: {POOLER_URL: a b}' | overrides.POOLER_URL is"
            })
    void aWrongRecordIsRefused(String lines, String message) throws IOException {
        place.succeed(INIT);
        Workplace.edit(description, "(?m)^format:.*", lines);

        place.refuses(message, () -> place.run(RENEW));
    }

    /** Returns the output. */
    private String renewWithoutClientsFiles() throws IOException {
        Files.delete(haproxy);
        Files.delete(connections);
        Result result = place.run(RENEW);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private List<String> binds() throws IOException {
        return Files.readAllLines(haproxy).stream()
                .filter(line -> line.matches(" +bind \\S*:\\d+ .*"))
                .map(line -> line.strip().split(" ", -1)[1])
                .toList();
    }
}
