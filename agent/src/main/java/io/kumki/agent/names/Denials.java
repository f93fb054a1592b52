package io.kumki.agent.names;

import io.kumki.common.net.NameServers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether DNS denies a host name. The error of a usual lookup doesn't show that, because
 * it comes from the last source in {@code nsswitch.conf}, and is translated.
 */
final class Denials {
    private static final Logger LOG = LoggerFactory.getLogger(Denials.class);

    private Denials() {}

    /** With this machine's search domains. Blocks. */
    static boolean denied(String host) {
        try {
            return denied(
                    host,
                    searchDomains(
                            Optional.ofNullable(System.getenv("LOCALDOMAIN")),
                            Files.readString(
                                    Path.of("/etc/resolv.conf"), StandardCharsets.ISO_8859_1),
                            Files.readString(Path.of("/proc/sys/kernel/hostname"))));
        } catch (IOException | NamingException e) {
            LOG.atDebug()
                    .addKeyValue("host", host)
                    .addKeyValue("error", e.toString())
                    .log("can't find out whether DNS denies the name");
            return false;
        }
    }

    /**
     * Whether DNS replies that the name has no address, both alone and in each search domain. Any
     * of these names may be the one that had the address. A name that ends with a search domain is
     * already full, so the failure of another domain doesn't keep a deleted pod's address.
     *
     * @throws NamingException if one of them gets no such reply, and no address either
     */
    static boolean denied(String host, List<String> domains) throws NamingException {
        boolean full =
                host.endsWith(".") || domains.stream().anyMatch(one -> host.endsWith("." + one));
        Stream<String> searched = domains.stream().filter(_ -> !full).map(one -> host + "." + one);
        for (String name : Stream.concat(Stream.of(host), searched).toList()) {
            if (hasAddress(name)) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasAddress(String name) throws NamingException {
        try {
            return !NameServers.records(name, "A").isEmpty()
                    || !NameServers.records(name, "AAAA").isEmpty();
        } catch (NameNotFoundException _) {
            return false;
        }
    }

    /** The variable, else the file's last list, else the machine's own domain (resolv.conf(5)). */
    static List<String> searchDomains(
            Optional<String> variable, String resolvConf, String machine) {
        String list =
                variable.or(() ->
                                resolvConf
                                        .lines()
                                        .filter(line -> line.matches("(search|domain)\\s+\\S.*"))
                                        .reduce((_, last) -> last)
                                        .map(line -> line.replaceAll("^\\w+|[#;].*", "")))
                        .orElse(machine.replaceFirst("^[^.]*\\.?", ""));
        return Stream.of(list.split("\\s+", -1))
                .map(domain -> domain.replaceFirst("\\.$", ""))
                .filter(domain -> !domain.isEmpty())
                .toList();
    }
}
