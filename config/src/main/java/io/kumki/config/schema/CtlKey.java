package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code ctl}. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum CtlKey implements Key {
    SECTION(key("ctl", Form.MAPPING)),
    AUTHENTICATION(key("ctl.authentication", Form.MAPPING)),
    AUTHENTICATION_USERNAME(
            key("ctl.authentication.username", Form.TEXT)
                    .means("the name to send")
                    .derivedDefault("as in `restapi`")
                    .variable("CTL_USERNAME")),
    AUTHENTICATION_PASSWORD(
            key("ctl.authentication.password", Form.TEXT)
                    .means("its password")
                    .derivedDefault("as in `restapi`")
                    .variable("CTL_PASSWORD")
                    .masked()),
    INSECURE(
            key("ctl.insecure", Form.BOOLEAN)
                    .means(
                            "don't verify the members' certificates. With `ctl.certfile`, only their host names go unchecked")
                    .byDefault(false)
                    .inDryRun()
                    .variable("CTL_INSECURE", Conversion.BOOLEAN)),
    CACERT(
            key("ctl.cacert", Form.PATH)
                    .means("the CA of the members' certificates")
                    .derivedDefault("`restapi.cafile`, else the system's")
                    .variable("CTL_CACERT")),
    CERTFILE(
            key("ctl.certfile", Form.PATH)
                    .means("the client certificate")
                    .variable("CTL_CERTFILE")),
    KEYFILE(key("ctl.keyfile", Form.PATH).means("its key").variable("CTL_KEYFILE")),
    KEYFILE_PASSWORD(
            key("ctl.keyfile_password", Form.TEXT)
                    .means("the key's password")
                    .variable("CTL_KEYFILE_PASSWORD")
                    .masked()),
    AUTH(key("ctl.auth", Form.ANY).olderNameOf("ctl.authentication").masked());

    private final Setting setting;

    CtlKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
