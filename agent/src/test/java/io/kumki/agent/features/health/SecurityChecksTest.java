package io.kumki.agent.features.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.common.tls.TestKeys;
import io.kumki.dcs.cluster.ClusterSettings;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecurityChecksTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    listen: '127.0.0.1:8008' | url: 'http://localhost:2379' | ""
                    listen: '0.0.0.0:8008' | url: 'http://localhost:2379' | ""
                    listen: '0.0.0.0:8008', allowlist: [192.0.2.1] | url: 'http://localhost:2379' | ""
                    listen: '0.0.0.0:8008', authentication: {username: a, password: b} | url: 'http://localhost:2379' | NOTE the REST password .*
                    listen: '127.0.0.1:8008' | url: 'https://192.0.2.1:2379' | WARNING it uses etcd without a login.*
                    listen: '127.0.0.1:8008' | url: 'http://a:b@192.0.2.1:2379' | NOTE etcd's password .*
                    listen: '127.0.0.1:8008' | url: 'https://a:b@192.0.2.1:2379' | ""
                    listen: '127.0.0.1:8008' | url: 'https://a:b@192.0.2.1:2379', verify: false | NOTE it doesn't verify etcd.*
                    """)
    void aPortForOtherMachinesNeedsALogin(String rest, String etcd, String expected)
            throws Exception {
        assertThat(findings("restapi: {%s}\netcd3: {%s}".formatted(rest, etcd))).matches(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "ca.crt, WARNING etcd and PostgreSQL share a CA.*",
        "other.crt, ''",
        "missing.crt, UNKNOWN .*missing.crt.*"
    })
    void etcdNeedsACaOfItsOwn(String ofPostgres, String expected, @TempDir Path directory)
            throws Exception {
        new TestKeys(directory)
                .certificate("n1", "n1", "-newkey", "rsa:2048")
                .openssl(
                        "req",
                        "-x509",
                        "-key",
                        "n1.key",
                        "-subj",
                        "/CN=other",
                        "-out",
                        "other.crt");
        assertThat(
                        findings(
                                """
                                restapi: {listen: '127.0.0.1:8008'}
                                etcd3: {url: 'https://192.0.2.1:2379', cert: %1$s/n1.crt, key: %1$s/n1.key}
                                postgresql: {parameters: {ssl_ca_file: %1$s/%2$s}}
                                """
                                        .formatted(directory, ofPostgres)))
                .matches(expected);
    }

    @Test
    void aRestApiThatWasOpenedForAllIsAWarning() throws Exception {
        assertThat(
                        findings(
                                "restapi: {listen: '0.0.0.0:8008'}\netcd3: {url: 'http://localhost:2379'}",
                                ClusterSettings.of(Map.of("rest_members_only", false))))
                .startsWith("WARNING every client that reaches its REST port");
    }

    private static String findings(String yaml) throws Exception {
        return findings(yaml, ClusterSettings.DEFAULT);
    }

    private static String findings(String yaml, ClusterSettings settings) throws Exception {
        NodeConfig node = Configs.readingWith(yaml).config();
        return SecurityChecks.ofSettings(
                        node, EffectiveConfig.merge(node, Map.of()).postgres(), settings)
                .stream()
                .map(one -> one.severity() + " " + one.problem())
                .collect(Collectors.joining("\n"));
    }
}
