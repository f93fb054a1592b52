package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;

/**
 * The forms of the values that go into generated files. None has a character with a meaning for a
 * shell, systemd, SQL or a quoted YAML text.
 */
public enum Syntax {
    NAME(
            "[a-z][a-z0-9_-]{0,49}",
            "up to 50 lower-case letters, digits, - and _, beginning with a letter"),
    MACHINE(
            "[a-z]([a-z0-9-]{0,48}[a-z0-9])?",
            "up to 50 lower-case letters, digits and hyphens, such as pg-1"),
    ADDRESS(
            "(?!0\\.|22[4-9]|2[3-5]\\d)" + Syntax.IPV4,
            "a machine's IPv4 address, such as 10.0.0.1"),
    NETWORK(
            Syntax.IPV4 + "/(3[0-2]|[12]?\\d)",
            "an IPv4 network, such as 10.0.0.0/24, or 10.0.0.7/32 for one machine"),
    HOST(Syntax.HOST_NAME, "a host name or an IPv4 address, such as db.example.com"),
    ETCD_URL(
            "https://" + Syntax.HOST_NAME + ":[1-9]\\d{0,4}",
            "a URL with TLS and a port, such as https://10.0.0.7:2379"),
    PATH(
            "(/(?!\\.\\.?(/|$))[\\w.@+-]{1,255}){1,40}/?",
            "an absolute path of letters, digits and . _ - + @"),
    SIZE(
            "[1-9]\\d{0,8}(kB|MB|GB)",
            "a whole number from 1 to 999999999 with the unit kB, MB or GB, such as 16MB"),
    ID("[A-Za-z0-9]{32}", "the 32 letters and digits that kumkictl init wrote"),
    TIME(
            "\\d{4}-\\d\\d-\\d\\d[ T]\\d\\d:\\d\\d(:\\d\\d(\\.\\d{1,6})?)?(Z|[+-]\\d\\d(:\\d\\d)?)",
            "a time with its zone, such as 2027-01-10T03:00:00+00:00");

    private static final String OCTET = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
    private static final String IPV4 = OCTET + "(\\." + OCTET + "){3}";
    private static final String HOST_NAME =
            "[A-Za-z0-9][A-Za-z0-9-]{0,62}(\\.[A-Za-z0-9][A-Za-z0-9-]{0,62}){0,20}";

    private final String pattern;
    private final String allowed;

    Syntax(String pattern, String allowed) {
        this.pattern = pattern;
        this.allowed = allowed;
    }

    boolean matches(String value) {
        return value.matches(pattern);
    }

    /** Returns the value, or throws a {@link CtlException} that says what is allowed. */
    public String check(String key, String value) {
        if (!matches(value)) {
            throw new CtlException(key + " is " + shown(value) + ", but must be " + allowed);
        }
        return value;
    }

    /** In quotes, and without characters that would control a terminal. */
    static String shown(String value) {
        return "'" + value.replaceAll("\\p{C}", "?") + "'";
    }
}
