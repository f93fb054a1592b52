package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest.Result;
import io.kumki.dcs.cluster.Edition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A directory records its defaults once, and keeps them whatever happens to its other files. */
class EditionsTest {

    private static final String INIT =
            "init shop " + Workplace.MACHINES + " --backups /mnt/backups";
    private static final String RENEW = "certificates renew";

    private final Workplace place;
    private final Path description;
    private final Path haproxy;
    private final Path connections;

    EditionsTest(@TempDir Path home) {
        place = new Workplace(home);
        description = place.directory().resolve("cluster.yml");
        haproxy = place.directory().resolve("clients/haproxy.cfg");
        connections = place.directory().resolve("clients/connections.env");
    }

    @Test
    void aScriptThatNamesNoneGetsThatOfSixAndAHint() {
        assertThat(place.run(INIT).out()).contains("--edition " + Edition.NEWEST, "_WITH_TIMEOUT");

        place.install("pg-1");

        assertThat(place.setting("bootstrap.dcs.edition")).isEqualTo("0.6");
        assertThat(place.setting("bootstrap.dcs.default_stall_timeout")).isEqualTo(30);
        assertThat(place.setting("bootstrap.dcs.primary_stall_timeout")).isEqualTo("absent");
    }

    @Test
    void aScriptCanAskForThatOfFive() throws IOException {
        assertThat(place.run(INIT + " --edition 0.5").out()).doesNotContain("--edition");

        place.install("pg-1");

        assertThat(binds()).containsExactly(":5000", ":5001", "127.0.0.1:5002");
        assertThat(connections)
                .content()
                .containsPattern("(?m)^POOLER_JDBC_URL=.*socketTimeout=7")
                .contains("end long work");
        assertThat(place.setting("bootstrap.dcs.edition")).isEqualTo("0.5");
        assertThat(place.setting("bootstrap.dcs.default_stall_timeout")).isEqualTo("absent");
        assertThat(
                        Edition.inBundle(
                                Files.readString(
                                        place.installed("etc/kumki/installed/cluster.yml"))))
                .contains(Edition.V0_5);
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
        "0.4, '', 0.4",
        "0.5, 'edition: 2', 0.5",
        "0.6, 'edition: 2', 0.6",
        "0.6, 'edition: 0.6', 0.6"
    })
    void theEditionOfAnEarlierDirectoryIsFound(String made, String line, String found)
            throws IOException {
        place.succeed(INIT + " --edition " + made);
        place.describeAsBefore(line);

        place.succeed(RENEW);

        assertThat(description)
                .content()
                .contains("edition: '" + found + "'")
                .doesNotContain("overrides");
    }

    @Test
    void aDirectoryOfFiveNeedsNoClientsFiles() throws IOException {
        place.succeed(INIT);
        place.describeAsBefore("edition: 2");
        Workplace.edit(description, "the next keys", "the next four");

        assertThat(renewWithoutClientsFiles()).contains("the edition 0.5 is a guess");
        assertThat(renewWithoutClientsFiles()).isEmpty();

        assertThat(binds()).containsExactly(":5000", ":5001", "127.0.0.1:5002");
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
                "edition: 9 | but must be one of 0.4, 0.5, 0.6",
                "'' | the key edition is missing",
                "'edition: 0.6\noverrides: {direct_adress: x}' | Did you mean direct_address?",
                "'edition: 0.6\noverrides: {POOLER_URL: a b}' | overrides.POOLER_URL is"
            })
    void aWrongRecordIsRefused(String lines, String message) throws IOException {
        place.succeed(INIT);
        Workplace.edit(description, "(?m)^edition:.*", lines);

        place.refuses(message, () -> place.run(RENEW));
    }

    @ParameterizedTest
    @CsvSource({"0.4, back to '0.4'", "0.5, ''"})
    void onlyFiveCanBeRaised(String edition, String refusal) throws IOException {
        place.succeed(INIT + " --edition " + edition);
        place.install("pg-1");
        Workplace.edit(description, "(?m)^edition:.*", "edition: '0.6'");
        place.succeed(RENEW);

        if (refusal.isEmpty()) {
            place.install("pg-1");
            assertThat(connections).content().doesNotContain("Some of these strings");
        } else {
            place.refuses(refusal, () -> place.install(place.file("pg-1"), ""));
        }
    }

    @Test
    void anUnknownEditionCreatesNothing() throws IOException {
        place.refuses("must be one of 0.4, 0.5, 0.6", () -> place.run(INIT + " --edition 0.6.0"));
    }

    /** Returns the warnings. */
    private String renewWithoutClientsFiles() throws IOException {
        Files.delete(haproxy);
        Files.delete(connections);
        Result result = place.run(RENEW);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.err();
    }

    private List<String> binds() throws IOException {
        return Files.readAllLines(haproxy).stream()
                .filter(line -> line.matches(" +bind \\S*:\\d+ .*"))
                .map(line -> line.strip().split(" ", -1)[1])
                .toList();
    }
}
