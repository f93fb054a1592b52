package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The directory and the machines' files of a Citus cluster. */
class CitusSetupTest {

    private static final String INIT =
            "init shop c1=10.0.0.1,group=0 c2=10.0.0.2,group=0 w1=10.0.0.3,group=1 --backups /mnt/backups --clients 10.0.1.0/24";

    private final Workplace place;

    CitusSetupTest(@TempDir Path home) {
        place = new Workplace(home);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    a=10.0.0.1,group=1 b=10.0.0.2,group=2 | needs a coordinator
                    a=10.0.0.1,group=0 b=10.0.0.2,group=0 | needs a worker
                    a=10.0.0.1,group=0 b=10.0.0.2 | b=10.0.0.2 has no group
                    a=10.0.0.1,group=0 b=10.0.0.2,group=-1 | as a number from 0
                    a=10.0.0.1,0 b=10.0.0.2,1 | such as pg-1=10.0.0.1,group=0
                    a=10.0.0.1,group=0 b=10.0.0.2,group=1 --adopt a:15 | can't adopt
                    """)
    void initRefusesWhatCannotRun(String words, String message) throws IOException {
        place.refuses(message, () -> place.run("init shop --no-backups " + words));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    add w2=10.0.0.4 | has no group
                    add w2=10.0.0.4,group=1 --replaces c2 | their groups differ
                    replace-all --force a=10.0.0.5,group=0 b=10.0.0.6,group=2 | has the Citus groups [0, 1]
                    replace-all --force a=10.0.0.5 | has the Citus groups [0, 1]
                    """)
    void aChangeKeepsTheGroups(String words, String message) throws IOException {
        place.succeed(INIT);

        place.refuses(message, () -> place.run("machine " + words));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    add a=10.0.0.4,group=1
                    add a=10.0.0.4,group=0 --replaces pg-1
                    replace-all --force a=10.0.0.5,group=0 b=10.0.0.6,group=1
                    """)
    void aClusterWithoutCitusTakesNoGroup(String words) throws IOException {
        place.init();

        place.refuses("created without Citus", () -> place.run("machine " + words));
    }

    /** Earlier releases refuse unknown keys and entries. */
    @Test
    void aPlainClustersFilesHaveNothingOfCitus() {
        place.init();
        assertThat(place.directory().resolve("cluster.yml")).content().doesNotContain("group");
        assertThat(place.bundle("pg-1").tlsFiles()).doesNotContainKey("citus.crt");
        place.install("pg-1");
        assertThat(place.installed("etc/kumki/kumki.yml")).content().doesNotContain("citus");
    }

    @Test
    void clientsReachOnlyTheCoordinator() {
        assertThat(place.run(INIT).err()).contains("group 1 has only one machine");

        Path clients = place.directory().resolve("clients");
        for (String file : List.of("connections.env", "haproxy.cfg")) {
            assertThat(clients.resolve(file))
                    .content()
                    .contains("10.0.0.1", "10.0.0.2")
                    .doesNotContain("10.0.0.3");
        }
        assertThat(clients.resolve("prometheus.yml")).content().contains("10.0.0.1", "10.0.0.3");
    }

    @Test
    void theNodesHaveACaOfTheirOwnAndItIsReplacedWithTheOthers() {
        place.succeed(INIT);
        Bundle first = place.bundle("w1");
        Credentials trusted = first.citus().orElseThrow();
        assertThat(trusted.trusts(place.bundle("c1").citus().orElseThrow().own())).isTrue();
        assertThat(trusted.trusts(first.node().own())).isFalse();
        assertThat(trusted.trusts(first.etcd().own())).isFalse();

        for (int phase = 1; phase <= 3; phase++) {
            place.succeed("certificates replace-ca --phase " + phase);
        }

        assertThat(place.bundle("c1").citus().orElseThrow().trusts(trusted.own())).isFalse();
    }

    @Test
    void theCoordinatorCreatesTheApplication() throws IOException {
        place.succeed(INIT);

        place.install("c1");

        assertThat(place.setting("citus")).isEqualTo(Map.of("group", 0, "database", "shop"));
        assertThat(place.setting("postgresql.parameters").toString())
                .contains(
                        "ssl_ca_file=/etc/kumki/tls/citus-ca.crt",
                        "sslmode=verify-full",
                        "sslkey=/etc/kumki/tls/citus.key");
        assertThat(Workplace.mode(place.installed("etc/kumki/tls/citus.key")))
                .isEqualTo("rw-------");
        assertThat(place.installed("etc/kumki/application.sql"))
                .content()
                .contains("OWNER TO \"app\"")
                .doesNotContain("CREATE DATABASE");
    }

    @Test
    void aWorkerHasNoPoolerAndAdmitsNoClients() throws IOException {
        place.succeed(INIT);
        place.refuses("Leave out --pooler", () -> place.install(place.file("w1"), ""));

        installWorker("w1", "");

        assertThat(place.setting("pgbouncer.enabled")).isEqualTo(false);
        assertThat(place.setting("bootstrap.post_bootstrap")).isEqualTo("absent");
        assertThat(place.setting("bootstrap.dcs.postgresql.pg_hba").toString())
                .contains("clientcert")
                .doesNotContain("10.0.1.0/24");
        assertThat(place.bundle("w1").stanza()).isEqualTo("shop-1");
    }

    @ParameterizedTest
    @CsvSource({"2,true", "1,false"})
    void onlyTheFirstMachineOfANewGroupCreatesIt(int group, boolean creates) {
        place.succeed(INIT);

        Result added = place.run("machine add w2=10.0.0.4,group=" + group);

        installWorker("w2", "");
        assertThat(added.out().contains("kumkictl citus add " + group)).isEqualTo(creates);
        assertThat(!place.setting("bootstrap").equals("absent")).isEqualTo(creates);
    }

    @Test
    void theSuccessorOfAGroupsOnlyMachineNeverBeginsEmpty() {
        place.succeed(INIT);

        Result replaced = place.run("machine add w2=10.0.0.4 --replaces w1");

        installWorker("w2", "");
        assertThat(replaced.out()).contains("--recover");
        assertThat(place.setting("citus.group")).isEqualTo(1);
        assertThat(place.setting("bootstrap")).isEqualTo("absent");
    }

    @Test
    void aGroupsLastMachineIsDrainedBeforeItStops() {
        place.succeed(INIT);
        place.succeed("machine add w2=10.0.0.4,group=2");

        assertThat(place.run("machine remove w2").out())
                .containsSubsequence("citus drain 2", "disable --now", "citus remove 2");
    }

    @Test
    void aRecoveryTakesARestorePointAndBeginsWithTheNodesRules() throws IOException {
        place.succeed(INIT);
        String time = "2027-01-10T03:00:00.123Z";
        place.refuses(
                "Use --restore-point",
                () -> place.install(place.file("c1"), "--recover --time " + time));

        installWorker("w1", " --recover --restore-point " + time);

        assertThat(place.setting("bootstrap.from_backup.restore_point")).isEqualTo(time);
        assertThat(place.setting("postgresql.pg_hba").toString()).contains("# between Citus nodes");
    }

    private void installWorker(String machine, String options) {
        Result result =
                Workplace.kumkictl(
                        "install %s --root %s --bin-dir /pg/bin --data-dir /data%s"
                                .formatted(place.file(machine), place.installed(""), options));
        assertThat(result.exitCode()).as(result.err()).isZero();
    }
}
