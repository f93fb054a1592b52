package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterDirectoryTest {

    private final Workplace place;

    ClusterDirectoryTest(@TempDir Path home) {
        place = new Workplace(home);
    }

    @Test
    void onlyTheOperatorReadsTheSecrets() throws Exception {
        place.init();

        assertThat(Workplace.mode(place.directory())).isEqualTo("rwx------");
        for (String name :
                List.of(
                        "pg-1.kumki",
                        "secrets/passwords.yml",
                        "secrets/ca-1.pem",
                        "clients/connections.env")) {
            assertThat(Workplace.mode(place.directory().resolve(name))).isEqualTo("rw-------");
        }
        List<String> passwords =
                Stream.of(Passwords.Use.values())
                        .flatMap(use -> place.bundle("pg-1").passwords().find(use).stream())
                        .toList();
        assertThat(passwords).doesNotHaveDuplicates().allMatch(text -> text.matches("\\w{32}"));
        assertThat(place.directory().resolve("cluster.yml")).content().doesNotContain(passwords);
        assertThat(place.bundle("pg-1").node().authorities()).doesNotContain("KEY");
    }

    @Test
    void haproxyListensOnLoopbackUnlessTheOperatorSaysOtherwise() throws Exception {
        place.succeed("init shop " + Workplace.MACHINES + " --no-backups --pooler session");
        Path file = place.directory().resolve("clients/haproxy.cfg");
        assertThat(file)
                .content()
                .contains("bind 127.0.0.1:5002", "server pg-3 10.0.0.3:6432")
                .doesNotContain("bind :");

        Files.writeString(
                place.directory().resolve("cluster.yml"),
                "haproxy_address: 10.0.1.100\n",
                StandardOpenOption.APPEND);
        place.run("certificates renew");
        assertThat(file).content().contains("bind 10.0.1.100:5002");
        assertThat(file.resolveSibling("connections.env"))
                .content()
                .contains("@10.0.1.100:5002/shop");
        assertThat(place.bundle("pg-2").node().own().getSubjectAlternativeNames())
                .contains(List.of(7, "10.0.1.100"));
    }

    @Test
    void theFirstStringsKeepSessions() throws Exception {
        place.init();

        assertThat(
                        Files.readAllLines(place.directory().resolve("clients/connections.env"))
                                .stream()
                                .filter(line -> line.contains("postgresql://"))
                                .limit(2))
                .hasSize(2)
                .allMatch(line -> line.contains("127.0.0.1:5000/shop"));
    }

    @Test
    void theLimitOfTheLagIsCheckedAndOutlastsChanges() throws Exception {
        String init = "init shop pg-1=10.0.0.1 --no-backups --max-read-lag ";
        assertThat(place.run(init + "16mb").err())
                .contains("max_read_lag", "'16mb'", "such as 16MB");
        assertThat(place.directory()).doesNotExist();

        place.succeed(init + "16MB");
        place.succeed("machine add pg-2=10.0.0.2");

        assertThat(place.directory().resolve("clients/haproxy.cfg"))
                .content()
                .contains("/replica?lag=16MB", "10.0.0.2:");
    }

    @Test
    void aMachineInANewNetworkIsInstalledAfterThoseThatMustAdmitIt() {
        place.succeed(
                "init shop pg-1=10.0.0.1 pg-2=10.0.0.2 --witness w=10.0.3.1 --adopt pg-1:17 --no-backups");
        assertThat(place.run("machine add pg-3=10.9.0.4 --replaces pg-2").out())
                .containsSubsequence("new network 10.9.0.0/24", "On the new machine");
        assertThat(place.bundle("pg-1").cluster().layout().networks())
                .containsExactly("10.0.0.0/24", "10.9.0.0/24");
        assertThat(place.directory().resolve("deploy"))
                .isExecutable()
                .content()
                .contains("machines='w pg-1 pg-3'", "pg-3 10.9.0.4 postgresql-17 ");
    }

    @Test
    void aSurvivorsEtcdLetsTheOnlyServersMachineBeReplaced() throws Exception {
        place.succeed("init shop pg-1=10.0.0.1 pg-2=10.0.0.2 --no-backups");
        place.refuses("can't move", () -> place.run("machine move-etcd pg-1 pg-2"));
        place.succeed("machine move-etcd pg-1 pg-2 --done");
        place.succeed("machine add pg-3=10.0.0.3 --replaces pg-1");
        assertThat(place.bundle("pg-3").cluster().layout().etcdUrls())
                .containsExactly("https://10.0.0.2:2379");
    }

    @Test
    void eachMachineHasItsOwnKeysFromTwoAuthorities() throws Exception {
        place.init();
        Bundle bundle = place.bundle("pg-2");

        assertThat(
                        List.of(
                                bundle.node().key(),
                                bundle.etcd().key(),
                                place.bundle("pg-1").node().key()))
                .doesNotHaveDuplicates();
        assertThat(bundle.etcd().trusts(bundle.node().own())).isFalse();
        assertThat(bundle.node().own().getSubjectAlternativeNames())
                .contains(List.of(7, "10.0.0.2"), List.of(2, "pg-2"), List.of(2, "db.example.com"));
        assertThat(bundle.validUntil()).isEqualTo("2028-11-20T05:28:05Z");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
                    ../up a=10.0.0.1 --no-backups | the cluster's name is '../up'
                    shop a$(id)=10.0.0.1 --no-backups | a machine's name
                    shop 10.0.0.1 --no-backups | NAME=ADDRESS
                    shop a=10.0.0.256 --no-backups | IP address
                    shop a=10.0.0.1 b=10.0.0.1 --no-backups | of another machine
                    shop a=127.0.1.1 b=10.0.0.1 --no-backups | begins with 127
                    shop a=10.0.0.1 | --no-backups
                    shop a=10.0.0.1 --backups s3://bucket | absolute path
                    shop a=10.0.0.1 --no-backups --clients 10.0.0.0/33 | a network
                    shop a=10.0.0.200 --no-backups --members-network 10.0.0.0/25 | outside
                    shop a=10.0.0.1 --no-backups --role replicator | reserved
                    postgres a=10.0.0.1 --no-backups | --database
                    shop a=10.0.0.1 --no-backups --etcd etcd:2379 | a URL with a port
                    shop a=10.0.0.1 --no-backups --etcd https://etcd:2379 | together
                    """)
    void aWrongInitWritesNothing(String words, String message) throws Exception {
        place.refuses(message, () -> place.run("init " + words));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
                    init shop a=10.0.0.1 --no-backups | exists already
                    machine add pg-1=10.0.0.4 | of another machine
                    machine add pg-4=10.0.0.4 --replaces pg-9 | no machine 'pg-9'
                    machine remove pg-2 | --replaces pg-2
                    certificates replace-ca --phase 2 | phase 1 comes first
                    certificates replace-ca --phase 3 | phase 1 comes first
                    """)
    void aWrongChangeWritesNothing(String words, String message) throws Exception {
        place.init();

        place.refuses(message, () -> place.run(words));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
                    backups: .* | # none | the key backups is missing
                    clients: | client: | Did you mean clients?
                    role: | database: | repeats the key
                    revision: 1 | revision: one | whole number
                    etcd: true | etcd: perhaps | true or false
                    name: 'shop' | name: no | quotes
                    """)
    void aMistakeInTheDescriptionIsNamed(String pattern, String replacement, String message)
            throws Exception {
        place.init();
        Workplace.edit(place.directory().resolve("cluster.yml"), pattern, replacement);

        place.refuses(message, () -> place.run("certificates renew"));
    }

    @Test
    void aRenewalAfterExpiryKeepsTheAuthorityAndThePasswords() throws Exception {
        place.init();
        Bundle old = place.bundle("pg-1");
        Instant later = old.validUntil().plus(Duration.ofDays(30));

        Bundle renewed = renewAt(later);

        assertThat(renewed.validUntil()).isEqualTo(later.plus(Duration.ofDays(730)));
        assertThat(renewed.node().authorities()).isEqualTo(old.node().authorities());
        assertThat(renewed.passwords().text()).isEqualTo(old.passwords().text());
        assertThat(ClusterDirectory.limitedByCa(renewed)).isFalse();
    }

    @Test
    void anExpiredAuthorityCanOnlyBeReplaced() throws Exception {
        place.init();
        assertThat(ClusterDirectory.limitedByCa(renewAt(Instant.parse("2036-01-01T00:00:00Z"))))
                .isTrue();
        Instant late = Instant.parse("2040-01-01T00:00:00Z");
        assertThatThrownBy(() -> renewAt(late)).hasMessageContaining("the CA expired");

        for (int step : List.of(1, 2, 3)) {
            new ClusterDirectory(place.directory()).update(cluster -> cluster.atCaStep(step), late);
        }

        assertThat(place.bundle("pg-1").validUntil()).isAfter(late);
    }

    private Bundle renewAt(Instant time) throws IOException {
        return ClusterDirectory.find(place.home())
                .update(UnaryOperator.identity(), time)
                .getFirst();
    }

    @Test
    void neighbouringPhasesTrustEachOtherAlsoOnTheWayBack() {
        place.init();
        Bundle first = place.bundle("pg-1");
        Bundle before = first;
        for (int phase : List.of(1, 1, 2, 1, 2, 3, 2, 3, 3, 1, 2, 3)) {
            place.succeed("certificates replace-ca --phase " + phase);
            Bundle after = place.bundle("pg-1");
            assertThat(List.of(trusts(before, after), trusts(after, before)))
                    .as("phase %d", phase)
                    .containsOnly(true);
            before = after;
        }
        assertThat(before.etcd().trusts(first.etcd().own())).isFalse();
        assertThat(before.node().trusts(first.node().own())).isFalse();
    }

    private static boolean trusts(Bundle one, Bundle other) {
        return one.node().trusts(other.node().own()) && one.etcd().trusts(other.etcd().own());
    }

    @Test
    void onlyAStringWhoseNameSaysSoEndsLongWork() throws Exception {
        place.init();

        assertThat(Files.readAllLines(place.directory().resolve("clients/connections.env")))
                .filteredOn(line -> line.matches(".*(tcp_user_timeout|socketTimeout).*"))
                .hasSize(4)
                .allMatch(line -> line.contains("_WITH_TIMEOUT="));
    }

    @Test
    void theClientsFilesFollowTheMachines() {
        place.init();
        place.succeed("machine add pg-4=10.0.0.4");
        place.succeed("machine add pg-5=10.0.0.5 --replaces pg-3");
        place.succeed("machine remove pg-4");

        assertThat(place.file("pg-3")).doesNotExist();
        for (String name : List.of("haproxy.cfg", "prometheus.yml", "connections.env")) {
            assertThat(place.directory().resolve("clients/" + name))
                    .content()
                    .contains("10.0.0.5:")
                    .doesNotContain("10.0.0.3", "10.0.0.4");
        }
    }
}
