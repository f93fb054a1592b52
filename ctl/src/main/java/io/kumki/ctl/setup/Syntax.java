package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.IpNetwork;
import java.net.Inet6Address;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The forms of the values that go into generated files. None has a character with a meaning for a
 * shell, systemd, SQL or a quoted YAML text.
 */
public enum Syntax {
    NAME(
            "[a-z][a-z0-9_-]{0,49}",
            "up to 50 lower-case letters, digits, - and _, beginning with a letter"),
    MACHINE(
            "(?=.{1,63}$)[a-z]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*",
            "up to 63 lower-case letters, digits, hyphens and dots, such as pg-1"),
    ADDRESS(Syntax.UNICAST, "a machine's IP address, such as 10.0.0.1 or fd00::1"),
    /** HAProxy doesn't complete a short name with the search domains. */
    ADDRESS_OR_NAME(
            Syntax.UNICAST
                    + "|(?=.{1,253}$)([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\\.)+[a-z][a-z0-9-]{0,62}",
            "a machine's IP address or full host name, such as 10.0.0.1, fd00::1 or db1.example.com"),
    NETWORK(
            Syntax.IPV4 + "/(3[0-2]|[12]?\\d)|" + Syntax.IPV6 + "/(12[0-8]|1[01]\\d|[1-9]?\\d)",
            "a network, such as 10.0.0.0/24 or fd00::/64, or 10.0.0.7/32 for one machine"),
    HOST(
            Syntax.HOST_NAME + "|" + Syntax.IPV6,
            "a host name or an IP address, such as db.example.com"),
    ETCD_URL(
            "https?://("
                    + Syntax.HOST_NAME
                    + "|\\["
                    + Syntax.IPV6
                    + "]):(?!6553[6-9]|655[4-9]\\d|65[6-9]\\d\\d|6[6-9]\\d{3}|[7-9]\\d{4})[1-9]\\d{0,4}",
            "a URL with a port, such as https://10.0.0.7:2379 or https://[fd00::7]:2379"),
    ETCD_USER("[\\w.@+-]{1,255}", "a name of letters, digits and . _ - + @"),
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
    private static final String IPV6 = "(?<ipv6>[0-9A-Fa-f]{0,4}(:[0-9A-Fa-f]{0,4}){2,8})";

    /** No address for all, for a group, or for one link. */
    private static final String UNICAST =
            "(?!0\\.|22[4-9]|2[3-5]\\d)" + IPV4 + "|(?![0:]+$|(?i:ff\\w\\w|fe[89ab]\\w):)" + IPV6;

    private static final String HOST_NAME =
            "[A-Za-z0-9][A-Za-z0-9-]{0,62}(\\.[A-Za-z0-9][A-Za-z0-9-]{0,62}){0,20}";

    private final String pattern;
    private final String allowed;

    Syntax(String pattern, String allowed) {
        this.pattern = pattern;
        this.allowed = allowed;
    }

    boolean matches(String value) {
        Matcher match = Pattern.compile(pattern).matcher(value);
        return match.matches()
                && (!pattern.contains(IPV6)
                        || match.group("ipv6") == null
                        || isIpv6(match.group("ipv6")));
    }

    /** Java reads {@code ::ffff:a00:1} as an IPv4 address, but PostgreSQL doesn't. */
    private static boolean isIpv6(String text) {
        return IpNetwork.parse(text + "/0")
                .filter(network -> network.address() instanceof Inet6Address)
                .isPresent();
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
