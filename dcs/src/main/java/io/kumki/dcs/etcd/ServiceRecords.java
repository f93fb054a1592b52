package io.kumki.dcs.etcd;

import io.kumki.dcs.etcd.EtcdConfig.Srv;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Hashtable;
import java.util.List;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;

/**
 * etcd's endpoints as DNS SRV records name them. JNDI is banned elsewhere because some directories
 * hand out serialized objects; DNS has only texts.
 */
@SuppressWarnings({"BanJNDI", "JdkObsolete"})
public final class ServiceRecords {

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

    /** Returns if DNS has this full name. Unlike a usual lookup, it ignores {@code /etc/hosts}. */
    public static void requireKnown(String host) throws NamingException {
        DirContext dns = nameServer();
        try {
            dns.getAttributes(host + ".", new String[] {"A"});
        } finally {
            dns.close();
        }
    }

    private static DirContext nameServer() throws NamingException {
        Hashtable<String, String> settings = new Hashtable<>(); // JNDI requires this type
        settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        settings.put("com.sun.jndi.dns.timeout.initial", "1000");
        settings.put("com.sun.jndi.dns.timeout.retries", "2");
        return new InitialDirContext(settings);
    }

    /**
     * Asks the system's name servers, which may take seconds.
     *
     * @return at least one endpoint, the best first
     * @throws NamingException if there is no record or no answer; the message says what to do
     */
    static List<URI> find(Srv srv) throws NamingException {
        DirContext dns = nameServer();
        try {
            for (String service : CLIENT_SERVICES) {
                List<Target> targets = targets(dns, srv.record(service));
                if (!targets.isEmpty()) {
                    String scheme = service.endsWith("-ssl") ? "https://" : "http://";
                    return targets.stream()
                            .sorted(
                                    Comparator.comparingInt(Target::priority)
                                            .thenComparing(
                                                    Target::weight, Comparator.reverseOrder())
                                            .thenComparing(Target::host)
                                            .thenComparingInt(Target::port))
                            .map(target -> URI.create(scheme + target.host() + ":" + target.port()))
                            .toList();
                }
            }
        } finally {
            dns.close();
        }
        throw new NameNotFoundException(
                "there is no SRV record "
                        + srv.record("_etcd-client-ssl")
                        + " or "
                        + srv.record("_etcd-client")
                        + "; add one for each member of etcd, or name the members in etcd3.hosts");
    }

    private static List<Target> targets(DirContext dns, String name) throws NamingException {
        List<Target> targets = new ArrayList<>();
        try {
            Attribute records = dns.getAttributes(name, new String[] {"SRV"}).get("SRV");
            for (int i = 0; records != null && i < records.size(); i++) {
                targets.add(Target.parse(String.valueOf(records.get(i))));
            }
            targets.removeIf(
                    target -> target.host().isEmpty()); // "." means that the service isn't offered
        } catch (NameNotFoundException none) {
            // the next service may have some
        }
        return targets;
    }
}
