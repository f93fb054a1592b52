package io.kumki.restapi.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ApiToken;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.restapi.http.Endpoint.Protection;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The addresses are only compared, and none is contacted. */
class MembersOnlyTest {

    private static final String TOKEN = "0123456789abcdef0123456789abcdef";
    private static final Member AGENT =
            Member.nameOnly(new MemberName("n1"))
                    .withAddresses(
                            new Member.Addresses(
                                    Optional.empty(),
                                    Optional.of("http://192.0.2.1:8008/patroni"),
                                    Optional.empty(),
                                    ApiToken.parse(TOKEN)));
    private static final Member PATRONI =
            Member.reachedBy(new MemberName("n2"), "http://192.0.2.2:8008/patroni");
    private static final Member OF_OTHER_GROUP =
            Member.reachedBy(new MemberName("w1"), "http://192.0.2.3:8008/patroni");

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, '', true",
        "::1, '', true",
        "192.0.2.1, '', true",
        "192.0.2.2, '', true",
        "192.0.2.3, '', true",
        "192.0.2.9, '', false",
        "192.0.2.9, ***, false",
        "192.0.2.9, 0123456789abcdef0123456789abcdee, false",
        "192.0.2.9, " + TOKEN + ", true"
    })
    void aChangeNeedsAMembersAddressOrToken(String address, String token, boolean admitted) {
        MembersOnly rule = new MembersOnly(List.of(AGENT, PATRONI), List.of(OF_OTHER_GROUP));
        assertThat(admits(rule, address, token, Protection.PROTECTED)).isEqualTo(admitted);
    }

    @Test
    void aFailsafeCallIsRefusedOnlyIfEveryPossibleLeaderHasAToken() {
        MembersOnly upgraded = new MembersOnly(List.of(AGENT), List.of(OF_OTHER_GROUP));
        assertThat(admits(upgraded, "192.0.2.9", "", Protection.FAILSAFE)).isFalse();
        assertThat(admits(upgraded, "192.0.2.9", TOKEN, Protection.FAILSAFE)).isTrue();
        assertThat(admits(upgraded, "192.0.2.1", "", Protection.FAILSAFE)).isTrue();

        MembersOnly mixed = new MembersOnly(List.of(AGENT, PATRONI), List.of());
        assertThat(admits(mixed, "192.0.2.9", "", Protection.FAILSAFE)).isTrue();
    }

    @Test
    void withoutKnownMembersOnlyThisMachineChangesSomething() {
        MembersOnly first = new MembersOnly(List.of(), List.of());
        assertThat(admits(first, "127.0.0.1", "", Protection.PROTECTED)).isTrue();
        assertThat(admits(first, "192.0.2.1", TOKEN, Protection.PROTECTED)).isFalse();
    }

    private static boolean admits(
            MembersOnly rule, String address, String token, Protection protection) {
        InetAddress client = InetAddress.ofLiteral(address);
        return rule.admitsAtOnce(client, token, protection)
                || RequestAccess.anyIsAt(rule.all(), client);
    }
}
