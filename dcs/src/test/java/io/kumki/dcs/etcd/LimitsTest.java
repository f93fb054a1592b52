package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.api.KeyValue;
import io.kumki.dcs.cluster.ClusterSize;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.json.ConfigSize;
import io.kumki.dcs.json.JsonText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LimitsTest {
    private static final MemberName SELF = new MemberName("self");

    private final ClusterPath path = ClusterPath.of("service", "shop");
    private final ViewReader reader = new ViewReader(path);
    private final List<KeyValue> keys = new ArrayList<>();

    @Test
    void a_full_cluster_takes_no_new_node() {
        addMembers(ClusterSize.MAX_MEMBERS - 1);
        assertThat(ClusterSize.refusal(view(), SELF)).isEmpty();

        put("members/last", "{}", 1);

        assertThat(ClusterSize.refusal(view(), SELF).orElseThrow())
                .contains("limit of 200 members");
        assertThat(ClusterSize.refusal(view(), new MemberName("last"))).isEmpty();
    }

    @Test
    void an_agent_keeps_the_members_that_leadership_depends_on_and_then_the_oldest() {
        put("members/leftover", "{}", 0);
        addMembers(1_000);
        List<String> needed = List.of("self", "leader", "sync", "candidate", "failsafe");
        needed.forEach(name -> put("members/" + name, "{}", 1));
        put("leader", "leader", 1);
        put("sync", JsonText.write(Map.of("leader", "former", "sync_standby", "sync")), 0);
        put("failover", JsonText.write(Map.of("member", "candidate")), 0);
        put("failsafe", JsonText.write(Map.of("failsafe", "http://host/patroni")), 0);
        assertThat(view().members()).as("a client sees all").hasSize(1_006);

        reader.limitMembers(SELF);

        assertThat(view().members().keySet())
                .map(MemberName::value)
                .hasSize(MemberLimit.MAX_KEYS)
                .containsAll(needed)
                .contains("m0", "m250")
                .doesNotContain("m251", "leftover");
    }

    @Test
    void a_member_with_oversized_tags_keeps_those_that_steer_the_cluster() {
        put(
                "members/self",
                JsonText.write(
                        Map.of("tags", Map.of("nofailover", true, "note", "x".repeat(5_000)))),
                1);

        assertThat(view().member(SELF).orElseThrow().tags().values())
                .containsOnlyKeys("nofailover");
    }

    @Test
    void so_does_a_member_with_a_tag_that_is_nested_too_deep() {
        String deep = "[".repeat(998) + "]".repeat(998);
        put("members/self", "{\"tags\":{\"nofailover\":true,\"note\":" + deep + "}}", 1);

        assertThat(view().member(SELF).orElseThrow().tags().values())
                .containsOnlyKeys("nofailover");
    }

    @Test
    void a_configuration_may_have_ten_thousand_slots() {
        Map<String, Object> slots = new TreeMap<>();
        IntStream.range(0, 10_000).forEach(i -> slots.put("s" + i, Map.of("type", "physical")));
        assertThat(ConfigSize.problem(Map.of("slots", slots))).isEmpty();

        slots.put("another", 0);

        assertThat(ConfigSize.problem(Map.of("slots", slots)).orElseThrow())
                .contains("slots; members take at most");
        assertThat(ConfigSize.problem(Map.of("notes", slots))).isEmpty();
    }

    private void addMembers(int count) {
        IntStream.range(0, count).forEach(i -> put("members/m" + i, "{}", 1));
    }

    private void put(String name, String value, long lease) {
        keys.add(
                KeyValue.newBuilder()
                        .setKey(EtcdApi.bytes(path.key(name)))
                        .setValue(EtcdApi.bytes(value))
                        .setCreateRevision(keys.size() + 1L)
                        .setModRevision(keys.size() + 1L)
                        .setLease(lease)
                        .build());
    }

    private ClusterView view() {
        return reader.view(keys, keys.size());
    }
}
