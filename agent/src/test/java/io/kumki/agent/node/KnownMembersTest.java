package io.kumki.agent.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ApiToken;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KnownMembersTest {

    private static final String URL = "http://192.0.2.1:8008/patroni";
    private static final Member SELF = Member.nameOnly(new MemberName("n2"));
    private static final Member LEADER =
            Member.nameOnly(new MemberName("n1"))
                    .withAddresses(
                            new Member.Addresses(
                                    Optional.empty(),
                                    Optional.of(URL),
                                    Optional.empty(),
                                    ApiToken.parse("a".repeat(32))));

    private final KnownMembers known = new KnownMembers();

    @Test
    void inFailsafeModeALeaderOutlastsItsKey() {
        known.update(SELF, withLeader(view(true)));
        known.update(SELF, view(true));

        assertThat(known.all()).containsExactly(LEADER, SELF);
    }

    @Test
    void aLeaderThatWasNeverSeenIsKnownByItsAddress() {
        known.update(SELF, view(true));

        assertThat(known.all()).containsExactly(Member.reachedBy(LEADER.name(), URL), SELF);
    }

    @Test
    void otherwiseAMemberEndsWithItsKey() {
        known.update(SELF, withLeader(view(false)));
        known.update(SELF, view(false));

        assertThat(known.all()).containsExactly(SELF);
    }

    private static ClusterView view(boolean failsafeMode) {
        SortedMap<MemberName, String> listed = new TreeMap<>(Map.of(LEADER.name(), URL));
        DynamicConfig config = new DynamicConfig(Map.of("failsafe_mode", failsafeMode), 1);
        return ClusterView.EMPTY.withConfig(Optional.of(config)).withFailsafe(Optional.of(listed));
    }

    private static ClusterView withLeader(ClusterView view) {
        return view.withMembers(new TreeMap<>(Map.of(LEADER.name(), LEADER)));
    }
}
