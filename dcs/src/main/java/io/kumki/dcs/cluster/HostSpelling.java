package io.kumki.dcs.cluster;

import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Compares host names and IP addresses, however they are written. It asks no name server. */
public final class HostSpelling {

    /** The brackets around an address, and the dot that may end a name. */
    private static final Pattern DECORATION = Pattern.compile("^\\[|]$|\\.$");

    private static final List<String> LOOPBACK =
            List.of("localhost", "127.0.0.1", canonical("::1"));
    private static final List<String> WILDCARDS = List.of("*", "0.0.0.0", canonical("::"));

    private HostSpelling() {}

    /** One text for all spellings of a host. It is for comparisons, and not for people. */
    public static String canonical(String host) {
        String text = DECORATION.matcher(host.toLowerCase(Locale.ROOT)).replaceAll("");
        try {
            return text.contains(":")
                    ? InetAddress.ofLiteral(text.replaceFirst("%.*", "")).getHostAddress()
                    : text;
        } catch (IllegalArgumentException _) {
            return text; // it is no address, so it has no other spelling
        }
    }

    public static boolean same(String one, String other) {
        return canonical(one).equals(canonical(other));
    }

    /** Whether it stands for all addresses of a machine. */
    public static boolean isWildcard(String host) {
        return WILDCARDS.contains(canonical(host));
    }

    /** Whether it is {@code localhost}, one of its addresses, or a wildcard. */
    public static boolean isLocalhost(String host) {
        return LOOPBACK.contains(canonical(host)) || isWildcard(host);
    }
}
