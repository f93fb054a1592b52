package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code etcd3}. {@code EtcdSettings} reads it for the agent and the client. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum EtcdKey implements Key {
    SECTION(key("etcd3", Form.MAPPING)),
    HOST(key("etcd3.host", Form.SCALAR).means("one server").variable("ETCD3_HOST")),
    HOSTS(
            key("etcd3.hosts", SpecialForms.ETCD_HOSTS)
                    .means("etcd's servers")
                    .variable("ETCD3_HOSTS", Conversion.LIST)),
    PORT(
            key("etcd3.port", Form.yamlInteger(1, 65_535))
                    .means("the port of hosts that name none")
                    .byDefault(2379)
                    .variable("ETCD3_PORT", Conversion.INTEGER)),
    URL(key("etcd3.url", Form.TEXT).means("the URL of one server").variable("ETCD3_URL")),
    PROXY(key("etcd3.proxy", Form.TEXT).means("the URL of a TCP proxy").variable("ETCD3_PROXY")),
    SRV(
            key("etcd3.srv", Form.TEXT)
                    .means("a domain whose SRV records name the servers")
                    .variable("ETCD3_SRV")),
    SRV_SUFFIX(
            key("etcd3.srv_suffix", Form.TEXT)
                    .means("a suffix of those records' service name")
                    .variable("ETCD3_SRV_SUFFIX")),
    USE_PROXIES(
            key("etcd3.use_proxies", Form.BOOLEAN)
                    .means("ignore the addresses that etcd's members advertise")
                    .byDefault(false)
                    .variable("ETCD3_USE_PROXIES", Conversion.BOOLEAN)),
    PROTOCOL(
            key("etcd3.protocol", Form.choice(false, "http", "https"))
                    .means("whether to use TLS")
                    .byDefault("http")
                    .variable("ETCD3_PROTOCOL")),
    USERNAME(key("etcd3.username", Form.TEXT).means("the user in etcd").variable("ETCD3_USERNAME")),
    PASSWORD(
            key("etcd3.password", Form.TEXT)
                    .means("its password")
                    .variable("ETCD3_PASSWORD")
                    .masked()),
    CACERT(
            key("etcd3.cacert", Form.PATH)
                    .means("the CA of etcd's certificates")
                    .derivedDefault("[the system's](../tasks/tls.md#without-a-ca)")
                    .variable("ETCD3_CACERT")),
    VERIFY(
            key("etcd3.verify", Form.BOOLEAN)
                    .means("whether to verify etcd's certificate")
                    .byDefault(true)
                    .variable("ETCD3_VERIFY", Conversion.BOOLEAN)),
    CERT(key("etcd3.cert", Form.PATH).means("the client certificate").variable("ETCD3_CERT")),
    KEY(key("etcd3.key", Form.PATH).means("its key").variable("ETCD3_KEY")),
    DISCOVERY_SRV(key("etcd3.discovery_srv", Form.ANY).olderNameOf("etcd3.srv")),
    SRV_DOMAIN(key("etcd3.srv_domain", Form.ANY).olderNameOf("etcd3.srv"));

    private final Setting setting;

    EtcdKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
