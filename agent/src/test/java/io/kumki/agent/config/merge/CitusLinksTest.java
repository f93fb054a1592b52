package io.kumki.agent.config.merge;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.sql.ConnInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CitusLinksTest {

    private static final String CONNINFO = "citus.node_conninfo";
    private static final String LIMITS =
            "connect_timeout=15 tcp_user_timeout=15000 keepalives_idle=5 keepalives_interval=2 keepalives_count=4";

    private final SortedMap<String, String> parameters = new TreeMap<>();

    @Test
    void theLimitsFollowTheTtlAndLeaveTheServersOwnFilesInForce() {
        parameters.put("tcp_keepalives_count", "9");

        assertThat(defaults(""))
                .containsExactlyInAnyOrderEntriesOf(
                        Map.of(
                                CONNINFO,
                                "sslmode=require " + LIMITS,
                                "tcp_keepalives_idle",
                                "15",
                                "tcp_keepalives_interval",
                                "5"));
        assertThat(parameters).containsOnlyKeys("tcp_keepalives_count");
    }

    @Test
    void theSuperusersVerifiedTlsIsUsed() {
        String text =
                defaults(
                                "sslmode=verify-full sslrootcert='/it\\'s a/ca.crt' sslcert=/c sslkey=k sslcrldir=/d")
                        .getOrDefault(CONNINFO, "");

        assertThat(ConnInfo.parse(text).values())
                .containsEntry("sslmode", "verify-full")
                .containsEntry("sslrootcert", "/it's a/ca.crt")
                .containsEntry("sslcert", "/c")
                .containsEntry("sslkey", Path.of("k").toAbsolutePath().toString())
                .doesNotContainKey("sslcrldir");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    sslmode=disable                             | ''               | LIMITS
                    sslmode=verify-ca sslrootcert=/ca           | keepalives=1     | sslmode=verify-ca sslrootcert=/ca LIMITS keepalives=1
                    sslmode=verify-ca sslkey=/k sslpassword=p   | ''               | sslmode=verify-ca LIMITS
                    sslmode=verify-full sslrootcert=/ca         | sslmode = prefer | LIMITS sslmode = prefer
                    ''                                          | connect_timeout=3 tcp_user_timeout=0 | keepalives_idle=5 keepalives_interval=2 keepalives_count=4 connect_timeout=3 tcp_user_timeout=0
                    """)
    void theUsersKeysWin(String superuser, String own, String expected) {
        parameters.put(CONNINFO, own);

        assertThat(defaults(superuser)).doesNotContainKey(CONNINFO);
        assertThat(parameters).containsEntry(CONNINFO, expected.replace("LIMITS", LIMITS));
    }

    private Map<String, String> defaults(String options) {
        Credentials superuser =
                new Credentials(
                        Optional.empty(),
                        Optional.empty(),
                        new TreeMap<>(ConnInfo.parse(options).values()));
        return new CitusLinks(superuser, Duration.ofSeconds(30)).apply(parameters);
    }
}
