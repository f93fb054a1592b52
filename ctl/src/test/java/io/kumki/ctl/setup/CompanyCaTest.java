package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.tls.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The company's CA is openssl, with a root and an intermediate. */
class CompanyCaTest {

    private static final String EC = "ec -pkeyopt ec_paramgen_curve:P-384";
    private static final String NAMES = "subjectAltName=DNS:db1.example.com,IP:127.0.0.1";

    private Workplace place;

    @BeforeEach
    void prepare(@TempDir Path home) {
        place = new Workplace(home, Optional.of(Clock.systemUTC()));
    }

    private void openssl(String words) throws Exception {
        Process run =
                new ProcessBuilder(("openssl " + words).split(" +", -1))
                        .directory(place.home().toFile())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(run.waitFor()).as(output).isZero();
    }

    private void createCa(String root, String issuing, String key) throws Exception {
        String request =
                "req -x509 -nodes -addext basicConstraints=critical,CA:true -newkey "
                        + key
                        + " -subj /CN=%1$s -keyout %1$s.key -out %1$s.crt";
        openssl(request.formatted(root));
        openssl(request.formatted(issuing) + " -CA %1$s.crt -CAkey %1$s.key".formatted(root));
    }

    private void init(String key, String more) throws Exception {
        createCa("root", "issuing", key);
        place.succeed(
                "init shop a=db1.example.com b=db2.example.com --no-backups --company-ca "
                        + file("root.crt")
                        + more);
    }

    private void sign(String machine) throws Exception {
        openssl(
                "x509 -req -in shop/requests/%1$s.csr -CA issuing.crt -CAkey issuing.key -copy_extensions copy -out %1$s.crt"
                        .formatted(machine));
    }

    private void finished(String name, String key, String options) throws Exception {
        openssl(
                "req -x509 -nodes -newkey %s -subj /CN=db -addext basicConstraints=CA:false -CA issuing.crt -CAkey issuing.key -keyout %s.key -out %2$s.crt -addext %s"
                        .formatted(key, name, options));
    }

    private Path file(String name) {
        return place.home().resolve(name);
    }

    private String importing(String names) {
        return "certificates import " + names.replaceAll("\\S+\\.\\w+", place.home() + "/$0");
    }

    private String installed(String name) {
        return Disk.read(place.installed("etc/kumki/tls/" + name));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rsa:2048", EC})
    void aSignedRequestServesOnlyPostgresAndThePooler(String key) throws Exception {
        init(key, "");
        assertThat(place.file("a")).doesNotExist();
        sign("a");
        place.succeed("certificates renew");

        place.succeed(importing("issuing.crt a.crt"));
        place.install("a");

        assertThat(place.file("b")).doesNotExist();
        String tls = "root/etc/kumki/tls/";
        openssl(
                "verify -purpose sslserver -verify_hostname db1.example.com -verify_ip 127.0.0.1 -CAfile root.crt -untrusted %1$scompany.crt %1$scompany.crt"
                        .formatted(tls));
        assertThat(place.setting("postgresql.parameters.ssl_key_file"))
                .isEqualTo("/etc/kumki/tls/company.key");
        assertThat(place.setting("postgresql.authentication.rewind.sslrootcert"))
                .isEqualTo("/etc/kumki/tls/company-ca.crt");
        assertThat(Workplace.mode(place.installed("etc/kumki/tls/company.key")))
                .isEqualTo("rw-------");
        assertThat(place.setting("restapi.cafile")).isEqualTo("/etc/kumki/tls/ca.crt");
        assertThat(Pem.certificates(installed("ca.crt") + installed("etcd-ca.crt")))
                .allMatch(Authority::isOwn);
        assertThat(file("shop/clients/company-ca.crt")).hasSameTextualContentAs(file("root.crt"));
        assertThat(file("shop/clients/connections.env")).content().doesNotContain("=ca.crt");
    }

    @Test
    void aRenewalKeepsTheCertificateUntilTheNextIsImported() throws Exception {
        init(EC, "");
        sign("a");
        place.succeed(importing("a.crt issuing.crt"));
        place.install("a");
        String first = installed("company.key");

        place.succeed("certificates renew");
        assertThat(place.install("a")).doesNotContain("Warning");
        assertThat(installed("company.key")).isEqualTo(first);

        Files.copy(file("a.crt"), file("first.crt"));
        sign("a");
        openssl("x509 -in a.crt -outform DER -out a.cer");
        place.succeed(importing("a.cer"));
        assertThat(place.install("a")).doesNotContain("Warning");
        assertThat(installed("company.key")).isNotEqualTo(first);

        place.succeed(importing("first.crt"));
        assertThat(place.install("a")).doesNotContain("Warning");
        assertThat(installed("company.key")).isEqualTo(first);
    }

    @Test
    void oneFinishedWildcardServesAllWithoutAnyAddress() throws Exception {
        init(EC, " --client-name shop.example.com");
        finished("all", "rsa:2048", "subjectAltName=DNS:*.example.com");
        openssl(
                "crl2pkcs7 -nocrl -certfile root.crt -certfile all.crt -certfile issuing.crt -out all.p7b");

        // as Windows writes it
        Files.writeString(
                file("all.p7b"),
                Disk.read(file("all.p7b")).replace("PKCS7", "CERTIFICATE").replace("\n", "\r\n"));

        place.succeed(importing("all.key all.p7b"));

        assertThat(Pem.certificates(place.bundle("b").company().orElseThrow().certificate()))
                .hasSize(2);
        assertThat(file("shop/clients/connections.env"))
                .content()
                .contains("@shop.example.com:5000/")
                .doesNotContain("127.0.0.1");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "rsa:2048 |"
                        + NAMES
                        + "| x.crt x.key | no valid chain leads from the certificate in",
                "rsa:2048 |" + NAMES + "| x.crt issuing.crt root.key | no key matches",
                "rsa:2048 |" + NAMES + "| x.key issuing.crt | there is no server's certificate",
                "rsa:2048 |"
                        + NAMES
                        + "| x.crt x.key shop/requests/a.csr | a.csr has no certificate",
                "rsa:2048 |" + NAMES + "| x.crt missing.key | missing.key: no such file",
                "rsa:1024 |" + NAMES + "| x.crt x.key issuing.crt | has a key that clients refuse",
                "rsa:2048 |"
                        + NAMES
                        + " -addext extendedKeyUsage=clientAuth | x.crt x.key issuing.crt | isn't for a server",
                "rsa:2048 |" + NAMES + " -sha1 | x.crt x.key issuing.crt | signed with SHA-1",
                "rsa:2048 |"
                        + NAMES
                        + " -addext keyUsage=nonRepudiation | x.crt x.key issuing.crt | digitalSignature",
                "rsa:2048 | subjectAltName=DNS:db7.example.com | x.crt x.key issuing.crt | [db7.example.com], so it suits none",
                "rsa:2048 | subjectAltName=DNS:db1.example.com | x.crt x.key issuing.crt | lacks [127.0.0.1]"
            },
            quoteCharacter = '"')
    void aWrongCertificateIsNamedAndWritesNothing(
            String key, String options, String files, String message) throws Exception {
        init(EC, "");
        finished("x", key, options);

        place.refuses(message, () -> place.run(importing(files)));
    }

    @Test
    void aNewRootMustCoverTheCertificatesThatStay() throws Exception {
        init(EC, "");
        sign("a");
        place.succeed(importing("a.crt issuing.crt"));
        createCa("next", "next-issuing", EC);
        Files.writeString(
                file("both.crt"), Disk.read(file("root.crt")) + Disk.read(file("next.crt")));

        place.refuses("has no valid root", () -> place.run(importing("--company-ca issuing.crt")));
        place.refuses("company-a.pem", () -> place.run(importing("--company-ca next.crt")));
        place.succeed(importing("--company-ca both.crt"));

        assertThat(Pem.certificates(place.bundle("a").company().orElseThrow().authorities()))
                .hasSize(2);
    }

    /** {@code cp} writes through Kumki's link, and a tool that renews certificates replaces it. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCertificateOnTheMachineIsReplacedOnlyOnRequest(boolean throughLink) throws Exception {
        createCa("root", "issuing", EC);
        place.init();
        place.install("pg-1");
        finished("node", EC, NAMES);
        Files.writeString(file("ca.crt"), installed("ca.crt") + Disk.read(file("root.crt")));
        for (String name : new String[] {"node.crt", "node.key", "ca.crt"}) {
            put(name, throughLink);
        }
        String etcd = installed("etcd.crt");
        place.succeed("certificates renew");

        assertThat(place.install("pg-1")).containsOnlyOnce("Warning").contains("node.crt stays");
        assertThat(installed("node.crt") + installed("node.key"))
                .isEqualTo(Disk.read(file("node.crt")) + Disk.read(file("node.key")));
        assertThat(installed("ca.crt")).contains(Disk.read(file("root.crt")));
        assertThat(installed("etcd.crt")).isNotEqualTo(etcd);

        assertThat(place.install(place.file("pg-1"), "--replace-certificates").exitCode()).isZero();
        assertThat(installed("node.key")).isEqualTo(place.bundle("pg-1").node().key());
    }

    @Test
    void theMachinesOwnFilesOutlastABundleWithNothingNew() throws Exception {
        init(EC, "");
        finished("company", EC, NAMES);
        sign("a");
        place.succeed(importing("a.crt issuing.crt"));
        place.install("a");
        createCa("next", "next-issuing", EC);
        Files.writeString(
                file("company-ca.crt"), Disk.read(file("root.crt")) + Disk.read(file("next.crt")));
        put("company-ca.crt", true);
        place.succeed("certificates renew");
        place.install("a");
        assertThat(Pem.certificates(installed("company-ca.crt"))).hasSize(2);
        put("company.crt", true);
        put("company.key", true);

        place.succeed("certificates renew");

        assertThat(place.install("a")).contains("company.crt stays");
        assertThat(installed("company.key")).isEqualTo(Disk.read(file("company.key")));
    }

    @Test
    void theRootsOwnLimitsCount() throws Exception {
        init(EC, "");
        openssl(
                "req -x509 -key root.key -subj /CN=root -out narrow.crt -addext nameConstraints=permitted;DNS:example.com,excluded;IP:0.0.0.0/0.0.0.0");
        sign("a");

        place.refuses(
                "doesn't permit all names",
                () -> place.run(importing("--company-ca narrow.crt a.crt issuing.crt")));

        Workplace.edit(
                file("shop/cluster.yml"), "client_names: .*", "client_names: [shop.example.com]");
        place.succeed("certificates renew");
        sign("a");
        place.succeed(importing("--company-ca narrow.crt a.crt issuing.crt"));
    }

    private void put(String name, boolean throughLink) throws IOException {
        Path target = place.installed("etc/kumki/tls/" + name);
        if (!throughLink) {
            Files.delete(target);
        }
        Files.writeString(target, Disk.read(file(name)));
    }
}
