package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/**
 * The keys of each role in {@code postgresql.authentication}. Their variables begin with the role,
 * as in {@code SUPERUSER_PASSWORD}.
 */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum RoleKey implements Key {
    USERNAME(key("username", Form.TEXT).means("the role's name").requiredStrictly()),
    PASSWORD(key("password", Form.TEXT).means("its password").masked()),
    NEXT_PASSWORD(
            key("next_password", Form.TEXT)
                    .means(
                            "the password that `kumkictl passwords rotate` sets. The agent uses whichever of the two works")
                    .masked()),
    SSLMODE(
            key("sslmode", Form.unchecked("as in libpq"))
                    .means("whether TLS is required and verified")),
    SSLCERT(key("sslcert", Form.unchecked("a path")).means("the client certificate")),
    SSLKEY(key("sslkey", Form.unchecked("a path")).means("its key")),
    SSLPASSWORD(key("sslpassword", Form.unchecked("a text")).means("the key's password").masked()),
    SSLROOTCERT(
            key("sslrootcert", Form.unchecked("a path"))
                    .means("the CA of the servers' certificates")),
    SSLCRL(key("sslcrl", Form.unchecked("a path")).means("a list of revoked certificates")),
    SSLCRLDIR(key("sslcrldir", Form.unchecked("a path")).means("a directory of such lists")),
    GSSENCMODE(
            key("gssencmode", Form.unchecked("as in libpq"))
                    .means("whether GSSAPI encrypts the connection")),
    CHANNEL_BINDING(
            key("channel_binding", Form.unchecked("as in libpq"))
                    .means("whether SCRAM is bound to the TLS connection")),
    SSLNEGOTIATION(key("sslnegotiation", Form.unchecked("as in libpq")).means("how TLS begins"));

    private final Setting setting;

    RoleKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
