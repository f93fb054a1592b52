package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The bundle and the files of a machine that runs only etcd. */
class WitnessTest {

    private static final String TWO =
            "init shop pg-1=10.0.0.1 pg-2=10.0.0.2 --backups /mnt/backups";

    private final Workplace place;

    WitnessTest(@TempDir Path home) {
        place = new Workplace(home);
    }

    @Test
    void itsBundleHasOnlyEtcdsKey() throws IOException {
        init();

        try (ZipFile zip = new ZipFile(place.file("w").toFile())) {
            assertThat(zip.stream().map(ZipEntry::getName))
                    .containsExactlyInAnyOrder(
                            "machine", "cluster.yml", "etcd-ca.crt", "etcd.crt", "etcd.key");
        }
    }

    @Test
    void membersUseItOnlyAsAnEtcdServer() throws IOException {
        init();

        place.install("pg-1");

        assertThat(place.setting("etcd3.hosts"))
                .isEqualTo(List.of("10.0.0.1:2379", "10.0.0.2:2379", "10.9.0.3:2379"));
        assertThat(place.installed("etc/kumki/kumki.yml"))
                .content()
                .containsOnlyOnce("10.9.")
                .doesNotContain("strict");
        assertThat(Disk.entries(place.directory().resolve("clients")))
                .isNotEmpty()
                .allSatisfy(file -> assertThat(file).content().doesNotContain("10.9."));
    }

    @Test
    void itGetsOnlyEtcdsFiles() throws IOException {
        init();

        install("w");

        assertThat(place.installed("etc/default/etcd"))
                .content()
                .contains(
                        "ETCD_NAME=w\n",
                        "STATE=new",
                        "pg-2=https://10.0.0.2:2380,w=https://10.9.0.3:2380\n");
        assertThat(Workplace.mode(place.installed("etc/kumki/tls/etcd.key")))
                .isEqualTo("rw-------");
        assertThat(place.installed("etc/kumki/kumki.yml")).doesNotExist();
        assertThat(place.installed("etc/pgbackrest.conf")).doesNotExist();
    }

    @Test
    void aLaterBundleChangesItsCertificateAndItsList() throws IOException {
        init();
        install("w");
        Path older = Files.copy(place.file("w"), place.home().resolve("older"));
        place.succeed("machine add pg-4=10.0.0.4 --replaces pg-2");

        install("w");

        assertThat(place.installed("etc/kumki/tls/etcd.crt"))
                .hasContent(BundleFile.read(place.file("w")).etcd().certificate());
        assertThat(place.installed("etc/default/etcd"))
                .content()
                .contains("pg-4=")
                .doesNotContain("pg-2=");
        place.refuses("revision 2 is installed", () -> place.install(older, ""));
    }

    @Test
    void itIsNotInstalledOverAMember() throws IOException {
        init();
        place.install("pg-1");

        place.refuses("belongs to a member", () -> place.install(place.file("w"), ""));
    }

    @Test
    void aLaterWitnessJoins() {
        place.succeed(TWO);
        place.succeed("machine add --witness w=10.9.0.3");

        install("w");

        assertThat(place.installed("etc/default/etcd")).content().contains("STATE=existing");
    }

    @Test
    void aLaterWitnessGivesTheSecondMemberAServer() {
        place.succeed(TWO);
        place.install("pg-2");
        place.succeed("machine add --witness w=10.9.0.3");

        assertThat(place.install("pg-2")).doesNotContain("Warning");

        assertThat(place.installed("etc/default/etcd"))
                .content()
                .contains("ETCD_NAME=pg-2\n", "STATE=existing");
    }

    @Test
    void aRecoveryTakesAWitness() {
        init();
        place.succeed(
                "machine replace-all pg-6=10.0.2.6 pg-7=10.0.2.7 --witness v=10.9.0.4 --force");

        assertThat(place.install(place.file("v"), "--recover").exitCode()).isZero();

        assertThat(place.installed("etc/default/etcd"))
                .content()
                .contains("STATE=new", "-recovered\n");
        assertThat(place.file("w")).doesNotExist();
    }

    private void init() {
        place.succeed(TWO + " --witness w=10.9.0.3");
    }

    private void install(String witness) {
        Result result =
                Workplace.kumkictl(
                        "install " + place.file(witness) + " --root " + place.installed(""));
        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(result.err()).isEmpty();
    }
}
