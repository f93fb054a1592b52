package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.tls.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code kumkictl certificates issue}. */
class AuthorityFilesTest {

    private final Path home;

    AuthorityFilesTest(@TempDir Path home) {
        this.home = home;
    }

    @Test
    void oneCaSignsAllCertificates() throws Exception {
        assertThat(issue("first localhost")).contains("first.crt");
        issue("second *.db 192.0.2.7 2001:db8::7 --years 10 --server-only");

        X509Certificate second = certificate("second");
        certificate("first").verify(certificate("ca").getPublicKey());
        second.verify(certificate("ca").getPublicKey());
        assertThat(second.getSubjectAlternativeNames())
                .map(Object::toString)
                .containsExactly(
                        "[2, *.db]",
                        "[2, 192.0.2.7]",
                        "[7, 192.0.2.7]",
                        "[7, 2001:db8:0:0:0:0:0:7]");
        assertThat(second.getExtendedKeyUsage()).containsExactly("1.3.6.1.5.5.7.3.1");
        assertThat(
                        Duration.between(
                                        second.getNotBefore().toInstant(),
                                        second.getNotAfter().toInstant())
                                .toDays())
                .isEqualTo(3650);
        assertThat(Workplace.mode(home.resolve("ca.key"))).isEqualTo("rw-------");
    }

    @Test
    void aCaWithoutItsKeyIsNotReplaced() throws Exception {
        issue("first localhost");
        Files.delete(home.resolve("ca.key"));

        new Workplace(home)
                .refuses(
                        "ca.key: no such file",
                        () -> Workplace.kumkictl(command("second localhost")));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    ca localhost            | would overwrite the CA
                    ../a localhost          | NAME is '../a'
                    a db:5432               | HOST is 'db:5432'
                    a 10.0.0.256            | HOST is '10.0.0.256'
                    a localhost --years 31  | --years is 31
                    a localhost --cluster , | --cluster is ','
                    """)
    void badInputWritesNothing(String arguments, String message) {
        assertThat(issue(arguments)).contains(message);
        assertThat(home).isEmptyDirectory();
    }

    private String issue(String arguments) {
        return Workplace.kumkictl(command(arguments)).toString();
    }

    private String command(String arguments) {
        return "certificates issue --directory " + home + " " + arguments;
    }

    private X509Certificate certificate(String name) throws Exception {
        return Pem.certificates(Files.readString(home.resolve(name + ".crt"))).getFirst();
    }
}
