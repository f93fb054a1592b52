package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The settings at the top of the node's file. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum NodeKey implements Key {
    NAME(
            key("name", Form.EXISTING_NAME)
                    .means("the member's name, unique in the cluster")
                    .required("name: pg-1")
                    .variable("NAME")),
    SCOPE(
            key("scope", Form.EXISTING_NAME)
                    .means("the cluster's name")
                    .required("scope: main")
                    .variable("SCOPE")),
    SITE(
            key("site", SpecialForms.SITE)
                    .means("the member's [zone or data centre](../options/sites.md)")
                    .variable("SITE")),
    NAMESPACE(
            key("namespace", Form.TEXT)
                    .means("the cluster's keys in etcd are below `/NAMESPACE/SCOPE/`")
                    .byDefault("service")
                    .inDryRun()
                    .variable("NAMESPACE")),
    COPY_OF(
            key("copy_of", Form.EXISTING_NAME)
                    .means(
                            "the scope of the cluster from which this member's data [was copied](configuration.md#start-a-copy)")
                    .variable("COPY_OF")),
    THREAD_POOL_SIZE(
            key("thread_pool_size", SpecialForms.POOL_SIZE)
                    .ignored("they tune Patroni's threads")
                    .byDefault(5)
                    .inDryRun()
                    .variable("THREAD_POOL_SIZE")),
    THREAD_STACK_SIZE(
            key("thread_stack_size", Form.ANY)
                    .ignored("they tune Patroni's threads")
                    .variable("THREAD_STACK_SIZE"));

    private final Setting setting;

    NodeKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
