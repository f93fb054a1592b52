package io.kumki.common.net;

import java.util.ArrayList;
import java.util.Hashtable;
import java.util.List;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;

/**
 * Asks the name servers of {@code /etc/resolv.conf} directly. Unlike a usual lookup, this ignores
 * {@code nsswitch.conf}, {@code /etc/hosts} and the search domains. JNDI is banned elsewhere
 * because some directories hand out serialized objects; DNS has only texts.
 */
@SuppressWarnings({"BanJNDI", "JdkObsolete"})
public final class NameServers {

    private NameServers() {}

    /**
     * A full name's records of one type, such as {@code A}. May block for seconds.
     *
     * @throws NameNotFoundException if a server replies that the name doesn't exist
     * @throws NamingException if the servers are silent, refuse the question, or report a failure
     */
    public static List<String> records(String name, String type) throws NamingException {
        Hashtable<String, String> settings = new Hashtable<>(); // JNDI requires this type
        settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        settings.put("com.sun.jndi.dns.timeout.initial", "1000");
        settings.put("com.sun.jndi.dns.timeout.retries", "2");
        DirContext dns = new InitialDirContext(settings);
        try {
            Attribute found = dns.getAttributes(name, new String[] {type}).get(type);
            List<String> records = new ArrayList<>();
            for (int i = 0; found != null && i < found.size(); i++) {
                records.add(String.valueOf(found.get(i)));
            }
            return records;
        } finally {
            dns.close();
        }
    }
}
