package io.kumki.ctl.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.ctl.install.machine.ClusterAccessRules;
import io.kumki.ctl.install.machine.LocalSoftware;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.DataPlaces;
import io.kumki.ctl.setup.Defaults;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.EtcdAccount;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Pooling;
import io.kumki.ctl.setup.Revision;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The access rules between Citus nodes, and the check for Citus. */
class CitusInstallationTest {

    private static final OptionalInt COORDINATOR = OptionalInt.of(0);

    private final Description cluster = cluster("c1=10.0.0.1,group=0", "w1=10.0.0.2,group=1");
    private final Description grown =
            cluster.with(cluster.layout().adding(Machine.parse("w2=10.0.0.3,group=2")));

    @Test
    void theCoordinatorKeepsPasswordsForItsOwnMachines() {
        assertThat(byCertificate(ClusterAccessRules.of(cluster, COORDINATOR)))
                .containsExactly("127.0.0.1/32", "10.0.0.2/32");
        assertThat(byCertificate(ClusterAccessRules.of(cluster, OptionalInt.of(1))))
                .containsExactly("127.0.0.1/32", "10.0.0.0/24");
    }

    @Test
    void theClustersOwnRolesNeedTheirPasswordsFirst() {
        assertThat(ClusterAccessRules.of(cluster, COORDINATOR))
                .containsSubsequence(
                        "hostssl \"shop\" postgres,replicator,rewinder,kumki_pooler 10.0.0.2/32 scram-sha-256 # between Citus nodes",
                        "hostssl \"shop\" all 10.0.0.2/32 trust clientcert=verify-ca # between Citus nodes",
                        "hostssl all all 10.0.0.0/24 scram-sha-256");
    }

    @Test
    void aNewWorkerAdmitsItselfAndKeepsTheOperatorsRules() {
        List<String> present = withOwnRules(ClusterAccessRules.of(cluster, COORDINATOR));
        List<String> wanted = withOwnRules(ClusterAccessRules.of(grown, COORDINATOR));

        assertThat(ClusterAccessRules.withWorkers(present, grown)).contains(wanted);
        assertThat(ClusterAccessRules.withWorkers(wanted, grown)).contains(wanted);
    }

    @Test
    void anOlderBundleDoesNotShutANewerWorkerOut() {
        List<String> present = ClusterAccessRules.of(grown, COORDINATOR);

        assertThat(ClusterAccessRules.withWorkers(present, cluster)).contains(present);
    }

    @Test
    void aRetiredWorkersAddressLosesItsRuleUnlessAnotherWorkerHasIt() {
        List<String> present = ClusterAccessRules.of(grown, COORDINATOR);
        Description removed = grown.with(grown.layout().removing("w2"));
        Description replaced =
                grown.with(grown.layout().replacing("w2", Machine.parse("w3=10.0.0.3")));

        assertThat(ClusterAccessRules.withWorkers(present, removed))
                .contains(ClusterAccessRules.of(cluster, COORDINATOR));
        assertThat(ClusterAccessRules.withWorkers(present, replaced)).contains(present);
    }

    @Test
    void aRecoveryDropsTheLostWorkers() {
        List<String> wanted =
                ClusterAccessRules.of(
                        cluster("c1=10.0.2.1,group=0", "w1=10.0.2.2,group=1"), COORDINATOR);

        assertThat(
                        ClusterAccessRules.recovered(
                                ClusterAccessRules.of(cluster, COORDINATOR), wanted))
                .contains(wanted);
    }

    @Test
    void aMachineWithoutCitusIsToldWhereToGetIt(@TempDir Path home) throws IOException {
        Path bin = Files.createDirectory(home.resolve("bin"));
        Path lib = Files.createDirectory(home.resolve("lib"));
        Files.writeString(
                bin.resolve("postgres"), "#!/bin/sh\necho 'postgres (PostgreSQL) 17.2'\n");
        Files.setPosixFilePermissions(
                bin.resolve("postgres"), PosixFilePermissions.fromString("rwx------"));
        Files.createFile(lib.resolve("plpgsql.so"));
        LocalSoftware software = new LocalSoftware(bin, home, false);

        assertThatThrownBy(software::requireCitus)
                .hasMessageContaining("apt-get install postgresql-17-citus-");

        Files.createFile(lib.resolve("citus.so"));
        assertThatCode(software::requireCitus).doesNotThrowAnyException();
    }

    private static List<String> withOwnRules(List<String> generated) {
        List<String> rules = new ArrayList<>(generated);
        rules.addFirst("host all blocked all reject");
        rules.addLast("hostssl reports reports 10.0.3.0/24 scram-sha-256");
        return rules;
    }

    private static List<String> byCertificate(List<String> rules) {
        return rules.stream()
                .filter(rule -> rule.contains("clientcert"))
                .map(rule -> rule.split(" ", -1)[3])
                .toList();
    }

    private static Description cluster(String... machines) {
        return new Description(
                "shop",
                Layout.founding(
                        Stream.of(machines).map(Machine::parse).toList(),
                        Optional.empty(),
                        List.of(),
                        List.of()),
                new Clients(
                        List.of("10.0.1.0/24"),
                        List.of(),
                        "shop",
                        "app",
                        Optional.empty(),
                        Optional.empty()),
                new Description.Options(
                        Optional.empty(),
                        false,
                        false,
                        Pooling.NONE,
                        Defaults.STANDARD,
                        Optional.empty(),
                        new DataPlaces(Optional.empty(), Optional.empty()),
                        new EtcdAccount(Optional.empty(), Optional.empty()),
                        false),
                Revision.first());
    }
}
