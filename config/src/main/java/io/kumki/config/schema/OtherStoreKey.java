package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The sections of Patroni's other stores. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum OtherStoreKey implements Key {
    ETCD(key("etcd", Form.ANY).ignored("only `etcd3` is supported")),
    CONSUL(key("consul", Form.ANY).ignored("only `etcd3` is supported")),
    ZOOKEEPER(key("zookeeper", Form.ANY).ignored("only `etcd3` is supported")),
    EXHIBITOR(key("exhibitor", Form.ANY).ignored("only `etcd3` is supported")),
    KUBERNETES(key("kubernetes", Form.ANY).ignored("only `etcd3` is supported")),
    RAFT(key("raft", Form.ANY).ignored("only `etcd3` is supported").allowsOtherKeys()),
    RAFT_SELF_ADDR(key("raft.self_addr", Form.ANY).variable("RAFT_SELF_ADDR")),
    RAFT_BIND_ADDR(key("raft.bind_addr", Form.ANY).variable("RAFT_BIND_ADDR")),
    RAFT_DATA_DIR(key("raft.data_dir", Form.ANY).variable("RAFT_DATA_DIR")),
    RAFT_PASSWORD(key("raft.password", Form.ANY).variable("RAFT_PASSWORD").masked()),
    RAFT_PARTNER_ADDRS(
            key("raft.partner_addrs", Form.ANY).variable("RAFT_PARTNER_ADDRS", Conversion.LIST));

    private final Setting setting;

    OtherStoreKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
