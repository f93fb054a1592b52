package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.api.KeyValue;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.json.ConfigSize;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ViewReaderTest {

    private static final String TOO_LARGE =
            "{\"notes\":[" + "0,".repeat(ConfigSize.MAX_VALUES) + "0]}";

    private final ViewReader reader = new ViewReader(ClusterPath.of("service", "batman"));

    private DynamicConfig read(String text, long revision) {
        KeyValue key =
                KeyValue.newBuilder()
                        .setKey(EtcdApi.bytes("/service/batman/config"))
                        .setValue(EtcdApi.bytes(text))
                        .setModRevision(revision)
                        .build();
        return reader.view(List.of(key), revision).config().orElseThrow();
    }

    @Test
    void an_agent_keeps_the_configuration_before_one_that_it_can_not_hold() {
        reader.refuseTooLargeConfig(Map.of("ttl", 20));
        assertThat(read(TOO_LARGE, 5).values()).isEqualTo(Map.of("ttl", 20));
        assertThat(read(TOO_LARGE, 5).tooLarge()).isPresent();
        assertThat(read(TOO_LARGE, 5).unusable()).isEmpty();
        assertThat(read("{\"ttl\":30}", 6)).isEqualTo(new DynamicConfig(Map.of("ttl", 30), 6));
        assertThat(read(TOO_LARGE, 7).values()).isEqualTo(Map.of("ttl", 30));
    }

    @Test
    void a_stored_configuration_may_have_a_thousand_levels() {
        reader.refuseTooLargeConfig(Map.of("ttl", 20));
        assertThat(read("{\"a\":".repeat(1_000) + "1" + "}".repeat(1_000), 5).tooLarge()).isEmpty();
        assertThat(
                        read("{\"a\":".repeat(1_001) + "1" + "}".repeat(1_001), 6)
                                .tooLarge()
                                .orElseThrow()
                                .reason())
                .isEqualTo("it is nested more than 1,000 levels deep");
    }

    @Test
    void without_a_previous_configuration_only_maintenance_mode_is_known() {
        reader.refuseTooLargeConfig(Map.of());
        assertThat(read(TOO_LARGE, 5).unusable().orElseThrow().paused()).isFalse();
        String paused = TOO_LARGE.replace("}", ",\"pause\":true}");
        assertThat(read(paused, 6).unusable().orElseThrow().paused()).isTrue();
        read("{\"ttl\":30}", 7);
        assertThat(read(TOO_LARGE, 8).unusable()).isEmpty();
    }

    @Test
    void a_client_sees_what_is_too_large_so_that_it_can_be_corrected() {
        assertThat(read(TOO_LARGE, 5).values()).containsKey("notes");
    }

    @Test
    void a_key_is_read_again_only_when_it_has_changed() {
        DynamicConfig first = read("{\"ttl\":30}", 5);
        assertThat(read("{\"ttl\":30}", 5)).isSameAs(first);
        assertThat(read("{\"ttl\":40}", 5).values()).as("etcd was restored").containsValue(40);
    }
}
