package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

import java.util.List;

/** The section {@code restapi}. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum RestKey implements Key {
    SECTION(key("restapi", Form.MAPPING).required("restapi: {listen: '0.0.0.0:8008'}")),
    THREAD_POOL_SIZE(
            key("restapi.thread_pool_size", SpecialForms.POOL_SIZE)
                    .means(
                            "number of concurrent requests that need etcd or PostgreSQL. Health"
                                    + " checks don't count")
                    .byDefault(5)
                    .inDryRun()
                    .variable("RESTAPI_THREAD_POOL_SIZE", Conversion.INTEGER)),
    LISTEN(
            key("restapi.listen", Form.ADDRESS)
                    .means("where the API listens")
                    .required("listen: 0.0.0.0:8008")
                    .variable("RESTAPI_LISTEN")),
    CONNECT_ADDRESS(
            key("restapi.connect_address", Form.ADDRESS)
                    .means("where other members reach it")
                    .requiredStrictly()
                    .derivedDefault("`listen`")
                    .variable("RESTAPI_CONNECT_ADDRESS")),
    AUTHENTICATION(key("restapi.authentication", Form.MAPPING)),
    AUTHENTICATION_USERNAME(
            key("restapi.authentication.username", Form.TEXT)
                    .means("required in requests that change something")
                    .required("username: kumki")
                    .variable("RESTAPI_USERNAME")),
    AUTHENTICATION_PASSWORD(
            key("restapi.authentication.password", Form.TEXT)
                    .means("its password")
                    .required("password: secret")
                    .variable("RESTAPI_PASSWORD")
                    .masked()),
    CERTFILE(
            key("restapi.certfile", Form.PATH)
                    .means("the server certificate; switches TLS on")
                    .variable("RESTAPI_CERTFILE")),
    KEYFILE(key("restapi.keyfile", Form.PATH).means("its key").variable("RESTAPI_KEYFILE")),
    KEYFILE_PASSWORD(
            key("restapi.keyfile_password", Form.TEXT)
                    .means("the key's password")
                    .variable("RESTAPI_KEYFILE_PASSWORD")
                    .masked()),
    CAFILE(
            key("restapi.cafile", Form.PATH)
                    .means("the CA of client certificates")
                    .variable("RESTAPI_CAFILE")),
    CIPHERS(
            key("restapi.ciphers", Form.TEXT)
                    .means("the [allowed ciphers](rest.md#tls-between-members)")
                    .variable("RESTAPI_CIPHERS")),
    VERIFY_CLIENT(
            key(
                            "restapi.verify_client",
                            Form.choice(true, "none", "optional", "required").runsWithAnything())
                    .means(
                            "requires a client certificate for changes (`optional`) or for all"
                                    + " requests (`required`)")
                    .byDefault("none")
                    .inDryRun()
                    .variable("RESTAPI_VERIFY_CLIENT")),
    ALLOWLIST(
            key("restapi.allowlist", SpecialForms.ALLOWLIST)
                    .means("clients that may change something; empty: all")
                    .byDefault(List.of())
                    .inDryRun()
                    .variable("RESTAPI_ALLOWLIST", Conversion.LIST)),
    ALLOWLIST_INCLUDE_MEMBERS(
            key("restapi.allowlist_include_members", Form.TRUTH)
                    .means("adds the addresses of all members")
                    .byDefault(false)
                    .inDryRun()
                    .variable("RESTAPI_ALLOWLIST_INCLUDE_MEMBERS", Conversion.BOOLEAN)),
    HTTP_EXTRA_HEADERS(
            key("restapi.http_extra_headers", Form.MAPPING)
                    .means("headers to add to each response")
                    .variable("RESTAPI_HTTP_EXTRA_HEADERS", Conversion.MAPPING)),
    HTTPS_EXTRA_HEADERS(
            key("restapi.https_extra_headers", Form.MAPPING)
                    .means("more headers for responses over TLS")
                    .variable("RESTAPI_HTTPS_EXTRA_HEADERS", Conversion.MAPPING)),
    REQUEST_QUEUE_SIZE(
            key("restapi.request_queue_size", Form.yamlInteger(0, 4096))
                    .means("is added to `thread_pool_size`")
                    .byDefault(5)
                    .inDryRun()
                    .variable("RESTAPI_REQUEST_QUEUE_SIZE", Conversion.INTEGER)),
    SERVER_TOKENS(
            key(
                            "restapi.server_tokens",
                            Form.choice(true, "original", "minimal", "productonly")
                                    .runsWithAnything())
                    .means("how much the header `Server` reveals")
                    .byDefault("original")
                    .inDryRun()
                    .variable("RESTAPI_SERVER_TOKENS")),
    AUTH(key("restapi.auth", Form.ANY).olderNameOf("restapi.authentication").masked());

    private final Setting setting;

    RestKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
