package io.kumki.dcs.etcd;

import io.kumki.common.net.NameServers;
import io.kumki.dcs.etcd.EtcdConfig.Srv;
import java.net.URI;
import java.util.Comparator;
import java.util.List;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;

/** etcd's endpoints as DNS SRV records name them. */
final class ServiceRecords {

    /** In Patroni's order. The first service that has records is used. */
    private static final List<String> CLIENT_SERVICES =
            List.of("_etcd-client-ssl", "_etcd-client", "_etcd-ssl", "_etcd");

    /** {@code priority weight port target} */
    private record Target(int priority, int weight, int port, String host) {
        static Target parse(String record) {
            String[] fields = record.strip().split(" +", 4);
            return new Target(
                    Integer.parseInt(fields[0]),
                    Integer.parseInt(fields[1]),
                    Integer.parseInt(fields[2]),
                    fields[3].replaceFirst("\\.$", ""));
        }
    }

    private ServiceRecords() {}

    /**
     * Asks the system's name servers, which may take seconds.
     *
     * @return at least one endpoint, the best first
     * @throws NamingException if there is no record or no answer; the message says what to do
     */
    static List<URI> find(Srv srv) throws NamingException {
        for (String service : CLIENT_SERVICES) {
            List<Target> targets = targets(srv.record(service));
            if (!targets.isEmpty()) {
                String scheme = service.endsWith("-ssl") ? "https://" : "http://";
                return targets.stream()
                        .sorted(
                                Comparator.comparingInt(Target::priority)
                                        .thenComparing(Target::weight, Comparator.reverseOrder())
                                        .thenComparing(Target::host)
                                        .thenComparingInt(Target::port))
                        .map(target -> URI.create(scheme + target.host() + ":" + target.port()))
                        .toList();
            }
        }
        throw new NameNotFoundException(
                "there is no SRV record "
                        + srv.record("_etcd-client-ssl")
                        + " or "
                        + srv.record("_etcd-client")
                        + "; add one for each member of etcd, or name the members in etcd3.hosts");
    }

    private static List<Target> targets(String name) throws NamingException {
        try {
            return NameServers.records(name, "SRV").stream()
                    .map(Target::parse)
                    // "." means that the service isn't offered
                    .filter(target -> !target.host().isEmpty())
                    .toList();
        } catch (NameNotFoundException _) {
            return List.of(); // the next service may have some
        }
    }
}
