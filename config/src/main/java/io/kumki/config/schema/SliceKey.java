package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code endpoint_slices}. In Patroni's files, {@code kubernetes} names a store. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum SliceKey implements Key {
    SECTION(key("endpoint_slices", Form.MAPPING)),
    API_SERVER(
            key("endpoint_slices.api_server", Form.ADDRESS)
                    .means(
                            "the API server of [Kubernetes](../start/kubernetes.md); off without the section, which is read only at the start")
                    .required("api_server: kubernetes.default.svc:443")),
    ACCOUNT_DIR(
            key("endpoint_slices.account_dir", Form.PATH)
                    .means(
                            "the directory with the service account's `token`, `ca.crt` and `namespace`")
                    .required("account_dir: /var/run/secrets/kubernetes.io/serviceaccount")),
    PRIMARY(
            key("endpoint_slices.primary", Form.TEXT)
                    .means(
                            "the EndpointSlice that gets the primary's `postgresql.connect_address`, which must be an IP address")
                    .required("primary: shop-primary")),
    STANDBYS(
            key("endpoint_slices.standbys", Form.TEXT)
                    .means(
                            "the EndpointSlice that gets the streaming standbys that [may get readers](rest.md#which-standbys-get-readers)")),
    ETCD_SELECTOR(
            key("endpoint_slices.etcd_selector", Form.TEXT)
                    .means(
                            "a label selector for the EndpointSlices of etcd's pods. A leader with a site writes their zones into `etcd_sites`, by the pods' names"));

    private final Setting setting;

    SliceKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
