package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.api.KeyValue;
import io.kumki.dcs.cluster.MemberName;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupReaderTest {

    private final GroupReader reader =
            new GroupReader(new ClusterPath("service", "shop", Optional.of("1")));

    private static KeyValue key(String name, String value) {
        return KeyValue.newBuilder()
                .setKey(EtcdApi.bytes("/service/shop/" + name))
                .setValue(EtcdApi.bytes(value))
                .build();
    }

    @Test
    void eachGroupGetsItsOwnKeysAndOtherNamesAreIgnored() {
        var views =
                reader.views(
                        List.of(
                                key("0/leader", "c1"),
                                key("10/leader", "w1"),
                                key("10/members/w1", "{}"),
                                key("01/leader", "x"),
                                key("leader", "x"),
                                key("9999999999/leader", "x")),
                        7,
                        Set.of());

        assertThat(views).containsOnlyKeys(0, 10);
        assertThat(views.firstEntry().getValue().leader()).contains(new MemberName("c1"));
        assertThat(views.lastEntry().getValue().members()).containsOnlyKeys(new MemberName("w1"));
    }

    @Test
    void skippedKeysAreNotParsed() {
        var views =
                reader.views(
                        List.of(key("0/leader", "c1"), key("0/config", "{}")), 7, Set.of("config"));

        assertThat(views.firstEntry().getValue().config()).isEmpty();
    }
}
