package io.kumki.dcs.cluster;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.function.Function;

/**
 * The IP addresses that agree with {@code address} in all bits of {@code mask}. As in PostgreSQL,
 * IPv4 and IPv6 never match each other.
 *
 * @param address its bits outside the mask are cleared
 */
public record IpNetwork(InetAddress address, InetAddress mask) {

    public IpNetwork {
        address = masked(address, mask);
    }

    public static IpNetwork ofHost(InetAddress host) {
        return of(host, bits(host));
    }

    /**
     * @throws IllegalArgumentException if the address has fewer bits than the prefix
     */
    public static IpNetwork of(InetAddress address, int prefix) {
        if (prefix < 0 || prefix > bits(address)) {
            throw new IllegalArgumentException("prefix length out of range: " + prefix);
        }
        byte[] mask = address.getAddress();
        for (int i = 0; i < mask.length; i++) {
            mask[i] = (byte) (0xff00 >> Math.clamp(prefix - 8L * i, 0, 8));
        }
        return new IpNetwork(address, fromBytes(mask));
    }

    /** Parses a text such as {@code 10.0.0.0/8}; empty if it has another form. */
    public static Optional<IpNetwork> parse(String text) {
        return parse(text, "", InetAddress::ofLiteral);
    }

    /** Parses an address of {@code pg_hba.conf}, which has a prefix length or a separate mask. */
    static Optional<IpNetwork> ofHba(String text, String mask) {
        return parse(text, mask, IpNetwork::asInC);
    }

    public boolean contains(InetAddress other) {
        return bits(other) == bits(mask) && masked(other, mask).equals(address);
    }

    public boolean contains(IpNetwork other) {
        return contains(other.address) && masked(other.mask, mask).equals(mask);
    }

    /** As two fields of {@code pg_hba.conf}. */
    @Override
    public String toString() {
        return address.getHostAddress() + " " + mask.getHostAddress();
    }

    private static Optional<IpNetwork> parse(
            String text, String mask, Function<String, InetAddress> literal) {
        String[] parts = text.split("/", 2);
        try {
            InetAddress address = literal.apply(parts[0]);
            return Optional.of(
                    parts.length == 2
                            ? of(address, Integer.parseInt(parts[1]))
                            : new IpNetwork(address, literal.apply(mask)));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    /** PostgreSQL uses the C library, for which a leading zero means octal. */
    private static InetAddress asInC(String text) {
        if (!text.contains(":")) {
            return Inet4Address.ofPosixLiteral(text);
        }
        if (InetAddress.ofLiteral(text.replaceFirst("%.*", "")) instanceof Inet6Address address) {
            return address;
        }
        throw new IllegalArgumentException("Java would read " + text + " as an IPv4 address");
    }

    private static InetAddress masked(InetAddress address, InetAddress mask) {
        byte[] bytes = address.getAddress();
        byte[] kept = mask.getAddress();
        if (bytes.length != kept.length) {
            throw new IllegalArgumentException(mask + " isn't a mask for " + address);
        }
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] &= kept[i];
        }
        return fromBytes(bytes);
    }

    private static int bits(InetAddress address) {
        return address instanceof Inet4Address ? 32 : 128;
    }

    private static InetAddress fromBytes(byte[] bytes) {
        try {
            return InetAddress.getByAddress(bytes);
        } catch (UnknownHostException e) {
            throw new IllegalStateException("an address has 4 or 16 bytes", e);
        }
    }
}
