package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class InstallationTest {

    private final Workplace place;

    InstallationTest(@TempDir Path home) {
        place = new Workplace(home);
    }

    @Test
    void aSecondRunChangesNothing() throws Exception {
        place.init();
        place.install("pg-1");
        Map<Path, String> before = place.contents();

        place.install("pg-1");

        assertThat(place.contents()).isEqualTo(before);
        for (String name :
                List.of(
                        "kumki/kumki.yml",
                        "kumki/application.sql",
                        "kumki/tls/node.key",
                        "pgbackrest.conf")) {
            assertThat(Workplace.mode(place.installed("etc/" + name))).isEqualTo("rw-------");
        }
    }

    @Test
    void anInterruptedRunCanBeRepeated() throws Exception {
        place.init();
        place.install("pg-1");
        Map<Path, String> complete = place.contents();
        Files.delete(place.installed("etc/kumki/kumki.yml"));

        place.install("pg-1");

        assertThat(place.contents()).isEqualTo(complete);
    }

    @Test
    void aLaterRunUpdatesCertificatesAndAddressesButKeepsEdits() throws Exception {
        place.init();
        assertThat(place.install(place.file("pg-1"), "--recover").exitCode()).isZero();
        Workplace.edit(
                place.installed("etc/kumki/kumki.yml"),
                "auth_password: .*",
                "auth_password: rotated");
        Workplace.edit(
                place.installed("etc/kumki/kumki.yml"), "allowlist: .*", "allowlist: [mine]");
        Workplace.edit(place.directory().resolve("cluster.yml"), "10.0.0.0/24", "10.0.0.0/16");
        place.succeed("machine add pg-4=10.0.7.4 --replaces pg-3");

        assertThat(place.install("pg-1")).contains("Warning: restapi.allowlist");

        assertThat(place.installed("etc/kumki/tls/node.key"))
                .hasContent(place.bundle("pg-1").node().key());
        assertThat(place.setting("pgbouncer.auth_password")).isEqualTo("rotated");
        assertThat(place.setting("restapi.allowlist")).isEqualTo(List.of("mine"));
        assertThat(place.setting("etcd3.hosts"))
                .isEqualTo(List.of("10.0.0.1:2379", "10.0.0.2:2379", "10.0.7.4:2379"));
        assertThat(place.setting("postgresql.pg_hba").toString())
                .containsSubsequence("10.0.0.0/16", "reject", "10.0.1.0/24");
        assertThat(place.installed("etc/default/etcd"))
                .content()
                .contains("pg-4=")
                .doesNotContain("pg-3=");
    }

    @Test
    void anInstalledMachineTakesOnlyItsOwnNewerBundle() throws Exception {
        place.init();
        Path older = Files.copy(place.file("pg-1"), place.file("older"));
        place.succeed("certificates renew");
        place.install("pg-1");
        Workplace other = new Workplace(Files.createDirectory(place.home().resolve("other")));
        other.init();

        place.refuses("revision 2 is installed", () -> place.install(older, ""));
        place.refuses("another cluster", () -> place.install(other.file("pg-1"), ""));
        place.refuses("installed as pg-1", () -> place.install(place.file("pg-2"), ""));
        place.refuses("first installation", () -> place.install(place.file("pg-1"), "--recover"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "data/PG_VERSION",
                "var/lib/etcd/kumki/member",
                "etc/kumki/kumki.yml",
                "etc/kumki/tls/node.key",
                "etc/default/etcd",
                "etc/pgbackrest.conf"
            })
    void foreignDataAndSettingsStay(String path) throws Exception {
        place.init();
        Disk.write(place.installed(path), "mine=1", Disk.Access.PRIVATE);

        place.refuses("away", () -> place.install(place.file("pg-1"), ""));
    }

    @Test
    void anAddedMachineHasBackupsAndAPoolerButCannotCreateACluster() throws Exception {
        place.init();
        Workplace.edit(
                place.directory().resolve("secrets/passwords.yml"),
                "rewind: .*",
                "rewind: \"it's #{{tls}} $1\"");
        place.succeed("machine add no=10.0.0.4");

        place.install("no");

        assertThat(
                        Stream.of(
                                        "name",
                                        "bootstrap",
                                        "backup.enabled",
                                        "pgbouncer.enabled",
                                        "postgresql.authentication.rewind.password")
                                .map(place::setting))
                .containsExactly("no", "absent", true, true, "it's #{{tls}} $1");
        assertThat(place.installed("etc/default/etcd")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"add new=10.0.0.9 --replaces pg-1", "replace-all new=10.9.0.1 --force"})
    void aRecoveryFoundsEtcdAndKeepsThePassphrase(String change) {
        place.init();
        String passphrase = place.bundle("pg-1").passwords().of(Passwords.Use.backups);
        place.succeed("machine " + change);

        assertThat(place.install(place.file("new"), "--recover --time 2026-11-20T03:00:00Z").err())
                .isEmpty();

        assertThat(place.setting("bootstrap.from_backup"))
                .isEqualTo(Map.of("mode", "recovery", "time", "2026-11-20T03:00:00Z"));
        assertThat(place.setting("bootstrap.post_bootstrap")).isEqualTo("absent");
        assertThat(place.installed("etc/pgbackrest.conf"))
                .content()
                .contains("repo1-cipher-pass=" + passphrase);
        assertThat(place.installed("etc/default/etcd")).content().contains("STATE=new");
    }

    @ParameterizedTest
    @ValueSource(strings = {"repo1-path", "repo1-cipher-pass"})
    void aLaterRunWarnsOfAnotherRepository(String key) throws Exception {
        place.init();
        place.install("pg-1");
        assertThat(place.install("pg-1")).doesNotContain("Warning");
        Workplace.edit(place.installed("etc/pgbackrest.conf"), key + "=.*", key + " = /changed");

        assertThat(place.install("pg-1")).contains("Warning: " + key).doesNotContain("/changed");
    }

    @Test
    void theTopOfAVolumeIsNoDataDirectory() throws Exception {
        place.init();
        Files.createDirectories(place.installed("data/lost+found"));

        place.refuses("--data-dir /data/data", () -> place.install(place.file("pg-1"), ""));
    }

    @Test
    void theOperatorsOwnKeyIsKept() throws Exception {
        place.init();
        place.install("pg-1");
        Disk.write(place.installed("etc/kumki/tls/node.key"), "mine", Disk.Access.PRIVATE);
        place.succeed("certificates renew");

        assertThat(place.install("pg-1")).containsOnlyOnce("Warning");

        Path copy = place.installed("etc/kumki/tls/node.key.before-kumki");
        assertThat(copy).hasContent("mine");
        assertThat(Workplace.mode(copy)).isEqualTo("rw-------");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    24 | b=10.0.2.6 | [10.0.0.0/24, 10.0.2.0/24] | []
                    28 | b=10.0.0.6 | [10.0.0.0/28] | []
                    28 | b=10.0.2.6 | [10.0.0.0/28, 10.0.2.6/32] | []
                    24 | b=10.0.2.6 --members-network 10.0.2.0/28 | [10.0.2.0/28] | [10.0.0.0/24]
                    """)
    void newMachinesKeepTheNetworks(int bits, String words, String members, String clients) {
        place.succeed("init shop a=10.0.0.1 --no-backups --members-network 10.0.0.0/" + bits);

        assertThat(place.run("machine replace-all --force " + words).out()).contains(members);

        assertThat(place.bundle("b").cluster().layout().networks()).hasToString(members);
        assertThat(place.bundle("b").cluster().clients().networks()).hasToString(clients);
    }

    @Test
    void aFounderOfANewEtcdCannotCreateACluster() {
        place.init();

        assertThat(place.install(place.file("pg-2"), "--new-etcd").err()).isEmpty();

        assertThat(place.setting("bootstrap")).isEqualTo("absent");
        assertThat(place.installed("etc/default/etcd")).content().contains("STATE=new");
    }

    @ParameterizedTest
    @CsvSource({"'', absent", "' --fast-failover', absent", "' --no-fast-failover', false"})
    void aNewClusterNamesFastFailoverOnlyToTurnItOff(String option, String stored) {
        place.succeed("init shop " + Workplace.MACHINES + " --no-backups" + option);

        place.install("pg-1");

        assertThat(place.setting("bootstrap.dcs.fast_failover")).hasToString(stored);
    }

    @Test
    void noBackupsIsWrittenAsAChoice() {
        place.succeed("init shop " + Workplace.MACHINES + " --no-backups --rest-certificates");

        place.install("pg-1");

        assertThat(place.setting("backup")).isEqualTo(Map.of("enabled", false));
        assertThat(place.setting("restapi.verify_client")).isEqualTo("optional");
        assertThat(place.installed("etc/pgbackrest.conf")).doesNotExist();
    }

    @Test
    void anExternalEtcdAndAnObjectStoreReachTheFiles() throws Exception {
        Workplace other = new Workplace(Files.createDirectory(place.home().resolve("other")));
        other.init();
        other.install("pg-1");
        Path storage =
                Files.writeString(
                        place.home().resolve("s3.conf"), "\uFEFF[global]\r\nrepo1-type = s3\r\n");
        place.succeed(
                "init shop pg-1=10.0.0.1 --backups /shop --backup-storage %1$s --etcd https://etcd:2379 --etcd-cacert %2$s-ca.crt --etcd-cert %2$s.crt --etcd-key %2$s.key"
                        .formatted(storage, other.installed("etc/kumki/tls/etcd")));

        place.install("pg-1");

        assertThat(place.setting("etcd3.hosts")).isEqualTo(List.of("etcd:2379"));
        assertThat(place.installed("etc/kumki/tls/etcd.key"))
                .hasContent(other.bundle("pg-1").etcd().key());
        assertThat(place.installed("etc/default/etcd")).doesNotExist();
        assertThat(place.installed("etc/pgbackrest.conf"))
                .content()
                .contains("repo1-type=s3\n", "repo1-path=/shop\n");
    }
}
