package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PoolerAccessRulesTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    host all all 10.1.2.3/12 reject | host all all 10.0.0.0 255.240.0.0 reject | 0
                    hostssl a, "all" b 10.0.0.1 255.0.0.0 scram-sha-256 | hostssl "a","all" "b" 10.0.0.0 255.0.0.0 scram-sha-256 | 0
                    host all all 010.0.0.0/8 reject | host all all 8.0.0.0 255.0.0.0 reject | 0
                    host sameuser,replication all all trust | host sameuser all 0.0.0.0/0 md5;host sameuser all ::/0 md5 | 0
                    host all all fd00::1/16 password | host all all fd00:0:0:0:0:0:0:0 ffff:0:0:0:0:0:0:0 md5 | 0
                    local all all trust;host replication all all md5;hostgssenc all all all gss | '' | 0
                    host a +blocked 10.0.0.0/8 reject | host "a" all 10.0.0.0 255.0.0.0 reject | 1
                    host samerole "/^x" 10.0.0.0/8 reject | host all all 10.0.0.0 255.0.0.0 reject | 1
                    host all b .example.org reject | host all "b" 0.0.0.0/0 reject;host all "b" ::/0 reject | 1
                    host all b,@file 10.0.0.0/8 md5 | host all "b" 10.0.0.0 255.0.0.0 md5 | 1
                    host all +x all scram-sha-256;host all all 10.0.0.0/8 md5 | host all all 10.0.0.0 255.0.0.0 scram-sha-256 | 1
                    hostssl all all 10.0.0.0/8 md5 clientcert=verify-ca | hostssl all all 10.0.0.0 255.0.0.0 reject | 1
                    host all all 10.0.0.0/8 ldap ldapbindpasswd=secret | host all all 10.0.0.0 255.0.0.0 reject | 1
                    host all +staff localhost md5 | host all "a","all" 127.0.0.1/32 md5;host all "a","all" ::1/128 md5 | 0
                    host all +"staff" 10.0.0.0/8 reject | host all "a","all" 10.0.0.0 255.0.0.0 reject | 0
                    host all +empty all reject | '' | 0
                    host all +odd 10.0.0.0/8 reject | host all all 10.0.0.0 255.0.0.0 reject | 1
                    hostssl a all 10.0.0.3/32 trust clientcert=verify-ca # between Citus nodes;host a b 10.0.0.0/8 md5 | host "a" "b" 10.0.0.0 255.0.0.0 md5 | 0
                    include other.conf | host all all 0.0.0.0/0 reject;host all all ::/0 reject | 1
                    """)
    void admitsNoMoreThanTheServer(String original, String translated, int untranslated)
            throws IOException {
        PoolerAccessRules rules =
                new PoolerAccessRules(
                        List.of(original.split(";", -1)),
                        Map.of(
                                "staff",
                                List.of("a", "all"),
                                "empty",
                                List.of(),
                                "odd",
                                List.of("a", "b\nc")));
        assertThat(rules.text().lines().skip(5).collect(Collectors.joining(";")))
                .isEqualTo(translated);
        assertThat(rules.untranslated())
                .hasSize(untranslated)
                .noneMatch(rule -> rule.contains("secret"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "hots all all all reject",
                "host all all",
                "host all all all scram-sha256",
                ","
            })
    void aMalformedFileIsRefused(String line) {
        assertThatThrownBy(() -> new PoolerAccessRules(List.of(line), Map.of()))
                .isInstanceOf(IOException.class);
    }

    @Test
    void samehostBecomesTheLocalAddresses() throws IOException {
        assertThat(new PoolerAccessRules(List.of("host all all samehost md5"), Map.of()).text())
                .contains("127.0.0.1 255.255.255.255 md5");
    }
}
