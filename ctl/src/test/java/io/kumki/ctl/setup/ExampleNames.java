package io.kumki.ctl.setup;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.Map;
import java.util.stream.Stream;

/** The name server of {@code example.com} in this module's tests. Java finds it as a service. */
public final class ExampleNames extends InetAddressResolverProvider {

    private static final Map<String, String> RECORDS =
            Map.of(
                    "db1.example.com", "10.0.0.1",
                    "db2.example.com", "10.0.0.2",
                    "db3.example.com", "10.0.0.3",
                    "both.example.com", "10.0.4.4 fd00:0:0:4::4",
                    "self.example.com", "127.0.1.1");

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver system = configuration.builtinResolver();
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
                    throws UnknownHostException {
                if (!host.endsWith(".example.com")) {
                    return system.lookupByName(host, policy);
                }
                String addresses = RECORDS.get(host);
                if (addresses == null) {
                    throw new UnknownHostException(host + ": Name or service not known");
                }
                return Stream.of(addresses.split(" ", -1)).map(InetAddress::ofLiteral);
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return system.lookupByAddress(address);
            }
        };
    }

    @Override
    public String name() {
        return "example";
    }
}
