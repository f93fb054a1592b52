package io.kumki.config.schema;

import java.net.InetAddress;

/** The entries of a list of allowed clients. */
public final class AllowlistEntries {

    private AllowlistEntries() {}

    /** Whether the text has the form of a network, an address or a host name. */
    public static boolean network(String entry) {
        int slash = entry.indexOf('/');
        if (slash < 0) {
            return entry.matches("[^\\s\\[\\]/@,]+");
        }
        try {
            int bits = Integer.parseInt(entry.substring(slash + 1));
            int most = 8 * InetAddress.ofLiteral(entry.substring(0, slash)).getAddress().length;
            return bits >= 0 && bits <= most;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
