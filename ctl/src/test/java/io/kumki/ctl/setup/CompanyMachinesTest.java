package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Host names, IPv6, volumes and an existing etcd. {@link ExampleNames} has the names. */
class CompanyMachinesTest {

    private static final String VOLUMES = " --data-dir /srv/data/shop --wal-dir /srv/wal/shop";

    private Workplace place;

    @BeforeEach
    void prepare(@TempDir Path home) {
        place = new Workplace(home);
    }

    private String client(String file) {
        return Disk.read(place.directory().resolve("clients").resolve(file));
    }

    private void installWithoutPlaces(String machine, String options) {
        var result =
                Workplace.kumkictl(
                        "install %s --root %s --bin-dir /pg/bin --pooler %s"
                                .formatted(place.file(machine), place.installed(""), options));
        assertThat(result.exitCode()).as(result.err()).isZero();
    }

    @Test
    void aNamedMachineDependsOnNoAddress() {
        place.succeed(
                "init shop db1.example.com=DB1.example.com pg-2=db2.example.com pg-3=self.example.com --no-backups");
        place.install("db1.example.com");

        assertThat(place.bundle("pg-3").cluster().layout().networks())
                .containsExactly("10.0.0.0/24");
        assertThat(place.setting("postgresql.connect_address")).isEqualTo("db1.example.com:5432");
        assertThat(place.installed("etc/default/etcd"))
                .content()
                .contains(
                        "LISTEN_PEER_URLS=https://0.0.0.0:2380\n",
                        "ADVERTISE_PEER_URLS=https://db1.example.com:2380")
                .doesNotContain("10.0.0.");
        assertThat(client("haproxy.cfg"))
                .contains(
                        "server pg-2 db2.example.com:5432",
                        "hold timeout 24d",
                        "resolvers system resolve-opts",
                        "resolve-prefer ipv4");
    }

    @Test
    void aMachineWithBothFamiliesBringsBothNetworks() {
        place.init();
        place.install("pg-1");

        place.succeed("machine add pg-4=both.example.com");

        assertThat(place.install("pg-1"))
                .contains("Updated postgresql.listen", "Updated pgbouncer.listen");
        assertThat(place.setting("restapi.allowlist"))
                .isEqualTo(
                        List.of(
                                "127.0.0.1/32",
                                "::1/128",
                                "10.0.0.0/24",
                                "10.0.4.0/24",
                                "fd00:0:0:4::/64"));
        assertThat(place.setting("postgresql.listen")).isEqualTo("*:5432");
        assertThat(client("haproxy.cfg")).contains("bind [::]:5000 v4v6");
    }

    @Test
    void ipv6AddressesGetBracketsWhereAPortFollows() {
        place.succeed(
                "init shop a=fd00::1 b=[FD00::2] --witness w=fd00:0:0:3:0:0:0:1 --no-backups --pooler session --haproxy-address fd00::99");
        place.succeed("machine add c=fd00::3 --replaces b");
        place.install("a");

        assertThat(place.bundle("a").cluster().layout().networks()).containsExactly("fd00::/64");
        assertThat(place.setting("restapi.connect_address")).isEqualTo("[fd00::1]:8008");
        assertThat(place.setting("etcd3.hosts"))
                .isEqualTo(
                        List.of("[fd00::1]:2379", "[fd00::3]:2379", "[fd00:0:0:3:0:0:0:1]:2379"));
        assertThat(client("haproxy.cfg"))
                .contains("bind [fd00::99]:5000", "server c [fd00::3]:6432");
        assertThat(client("connections.env"))
                .contains(
                        "app@[fd00::99]:5000/",
                        "app@[fd00::99]:5002/",
                        "app@[fd00::1]:5432,[fd00::3]:5432",
                        "jdbc:postgresql://[fd00:0:0:0:0:0:0:99]:5000/",
                        "jdbc:postgresql://[fd00:0:0:0:0:0:0:1]:5432,[fd00:0:0:0:0:0:0:3]:5432/")
                .as("pgjdbc verifies only Java's spelling")
                .doesNotContainPattern("jdbc:.*::");
        assertThat(client("prometheus.yml")).contains("'[fd00::1]:8008'");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    a=db9.example.com | db9.example.com of a has no address
                    a=db1.example.com b=db2.example.com --witness w=db9.example.com | db9.example.com of w
                    a=db9.example.com --members-network 10.0.0.0/24 | db9.example.com of a
                    a=both.example.com --members-network 10.0.4.0/24 | fd00:0:0:4:0:0:0:4 of a=both.example.com is outside
                    a=db1.example.com b=10.0.0.1 | have the same address
                    a=10.0.0.1 --etcd http://e:65536 | 'http://e:65536'
                    a=db1 | 'db1', but must be a machine's IP address or full host name
                    a=10.0.0.256 | '10.0.0.256'
                    a=fd00:::1 | 'fd00:::1'
                    a=fe80::1 | 'fe80::1'
                    a=:: | '::'
                    a=::ffff:a00:1 | '::ffff:a00:1'
                    a=fd00::1 b=fd00:0::1 | name or address of another
                    a.b=10.0.0.1 a-b=10.0.0.2 | name or address of another
                    a..b=10.0.0.1 | 'a..b'
                    a=::1 b=fd00::1 | can't reach ::1
                    a=fd00::1 --clients fd00::/129 | 'fd00::/129'
                    a=db1.example.com,group=0 b=10.0.0.2,group=1 | Give IP addresses
                    a=10.0.0.1 --data-dir /srv/a --wal-dir /srv/a/wal | neither may contain the other
                    a=10.0.0.1 --wal-dir wal | wal_dir (--wal-dir) is 'wal'
                    a=10.0.0.1 --etcd-user me --etcd-password-file x | own etcd has no users
                    a=10.0.0.1 --etcd http://e:1 --etcd-user me | together
                    a=10.0.0.1 --etcd http://e:1,https://f:1 | must all have https
                    a=10.0.0.1 --etcd http://e:1 --etcd-namespace team | 'team'
                    """,
            quoteCharacter = '"')
    void aMistakeIsNamedAndWritesNothing(String words, String message) throws IOException {
        place.refuses(message, () -> place.run("init shop --no-backups " + words));
    }

    @Test
    void anUnknownNameReplacesNoMachine() throws IOException {
        place.init();

        place.refuses(
                "db9.example.com of pg-4",
                () -> place.run("machine add pg-4=db9.example.com --replaces pg-3"));
    }

    @Test
    void aNewMachineNeedsItsOwnAddress() throws IOException {
        place.init();

        place.refuses("have the same address", () -> place.run("machine add pg-4=db2.example.com"));
        place.succeed("machine add pg-4=db2.example.com --replaces pg-2");
    }

    @Test
    void theBackupsStayOutsideTheData() throws IOException {
        place.refuses(
                "neither may contain",
                () -> place.run("init shop a=10.0.0.1 --backups /srv/data/shop/backups" + VOLUMES));
    }

    @Test
    void aReplacementGetsTheRecordedVolumes() {
        place.succeed("init shop " + Workplace.MACHINES + " --no-backups" + VOLUMES);
        place.succeed("machine add pg-4=10.0.0.4 --replaces pg-3");

        installWithoutPlaces("pg-4", "");

        assertThat(place.setting("postgresql.data_dir")).isEqualTo("/srv/data/shop");
        assertThat(place.setting("postgresql.basebackup"))
                .isEqualTo(List.of(Map.of("waldir", "/srv/wal/shop")));
        assertThat(place.installed("etc/systemd/system/kumki.service.d/volume.conf"))
                .content()
                .contains("RequiresMountsFor=/srv/data/shop /srv/wal/shop\n");
    }

    @Test
    void aRecoveryGetsTheRecordedVolumes() {
        place.succeed("init shop a=10.0.0.1 --backups /mnt/backups" + VOLUMES);
        place.succeed("machine replace-all b=10.0.0.2 --force");

        installWithoutPlaces("b", "--recover");

        assertThat(place.setting("postgresql.data_dir")).isEqualTo("/srv/data/shop");
        assertThat(place.setting("bootstrap.initdb"))
                .isEqualTo(List.of(Map.of("waldir", "/srv/wal/shop")));
    }

    @Test
    void earlierWalIsNeverOverwritten() throws IOException {
        place.succeed("init shop a=10.0.0.1 --no-backups" + VOLUMES);
        Files.createDirectories(place.installed("srv/wal/shop/archive_status"));

        place.refuses("srv/wal/shop isn't empty", () -> place.install(place.file("a"), ""));
    }

    @Test
    void anExistingEtcdTakesAPasswordAndANamespace() throws IOException {
        new AuthorityFiles(place.home(), "company", "ca")
                .issue("etcd", List.of("etcd"), Instant.now(), 1, KeyPurpose.SERVER);
        Files.writeString(place.home().resolve("password"), "\uFEFFit's: #secret\r\n");
        place.succeed(
                "init shop a=10.0.0.1 --no-backups --etcd https://[fd00::7]:2379 --etcd-cacert %1$s/ca.crt --etcd-user shop --etcd-password-file %1$s/password --etcd-namespace /team/"
                        .formatted(place.home()));
        place.succeed("passwords renew");

        place.install("a");

        assertThat(place.setting("namespace")).isEqualTo("/team/");
        assertThat(place.setting("etcd3"))
                .isEqualTo(
                        Map.of(
                                "hosts",
                                List.of("[fd00::7]:2379"),
                                "protocol",
                                "https",
                                "cacert",
                                "/etc/kumki/tls/etcd-ca.crt",
                                "username",
                                "shop",
                                "password",
                                "it's: #secret"));
        assertThat(place.directory().resolve("cluster.yml")).content().doesNotContain("#secret");
    }

    @Test
    void anEtcdWithoutTlsDrawsAWarning() {
        assertThat(place.run("init shop a=10.0.0.1 --no-backups --etcd http://10.0.0.7:2379").err())
                .contains("no TLS");
        place.install("a");
        place.succeed("certificates renew");

        assertThat(place.install("a")).doesNotContain("Warning");
        assertThat(place.setting("etcd3"))
                .isEqualTo(Map.of("hosts", List.of("10.0.0.7:2379"), "protocol", "http"));
    }
}
