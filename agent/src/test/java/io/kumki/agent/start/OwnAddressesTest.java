package io.kumki.agent.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The addresses are only compared, and none is contacted. */
class OwnAddressesTest {

    private static final Member OTHER =
            Member.reachedBy(new MemberName("pg-0"), "http://db0:8008/patroni");
    private static final Member CLONE =
            Member.reachedBy(new MemberName("pg-1"), "http://DB0:8008/patroni");
    private static final ClusterView VACANT =
            ClusterView.EMPTY.withMembers(new TreeMap<>(Map.of(OTHER.name(), OTHER)));
    private static final ClusterView LED = ledBy(OTHER);

    @Test
    void aMemberWithDataIsNeededIfItIsListedOrNoMemberLeads() {
        assertThat(OwnAddresses.keysNeed(LED, CLONE.name())).isFalse();
        assertThat(OwnAddresses.keysNeed(VACANT, CLONE.name())).isTrue();
        assertThat(OwnAddresses.keysNeed(ledBy(CLONE), CLONE.name())).isTrue();
        assertThat(OwnAddresses.keysNeed(with(LED, CLONE), CLONE.name())).isTrue();
    }

    @Test
    void ofTwoMembersThatJoinAtOnceOnlyTheLeaderStays() {
        assertThat(OwnAddresses.mustLeave(CLONE, with(LED, CLONE)))
                .contains("pg-0 and pg-1 have the same restapi.connect_address (db0:8008)");
        assertThat(OwnAddresses.mustLeave(OTHER, with(LED, CLONE))).isEmpty();
    }

    @Test
    void aReloadIsRefusedOnlyIfItTakesAnotherMembersAddress() throws Exception {
        NodeConfig own = node("db1:8008");
        NodeConfig taken = node("DB0:8008");

        assertThatThrownBy(() -> OwnAddresses.requireFree(own, taken, LED))
                .isInstanceOf(RefusedConfigException.class)
                .hasMessageContaining("pg-0 and pg-1 have the same restapi.connect_address");
        assertThatCode(() -> OwnAddresses.requireFree(taken, taken, LED))
                .doesNotThrowAnyException();
        assertThatCode(() -> OwnAddresses.requireFree(taken, own, LED)).doesNotThrowAnyException();
    }

    private static NodeConfig node(String address) throws Exception {
        return Configs.readingWith("restapi: {connect_address: '" + address + "'}").config();
    }

    private static ClusterView ledBy(Member leader) {
        return VACANT.withLeadership(new Leadership.Held(leader.name(), 1, 1, 1));
    }

    private static ClusterView with(ClusterView view, Member member) {
        SortedMap<MemberName, Member> members = new TreeMap<>(view.members());
        members.put(member.name(), member);
        return view.withMembers(members);
    }
}
