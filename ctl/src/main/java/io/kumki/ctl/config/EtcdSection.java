package io.kumki.ctl.config;

import io.kumki.config.EtcdSettings;
import io.kumki.config.HostPort;
import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.etcd.EtcdConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the section {@code etcd3}, which the agent's {@link EtcdSettings} reads. */
public final class EtcdSection {

    private EtcdSection() {}

    /**
     * @throws CtlException naming the value that is missing or wrong
     */
    public static EtcdConfig parse(Map<String, @Nullable Object> given) {
        Map<String, @Nullable Object> section = withPlainHosts(given);
        for (String key : List.of("proxy", "url")) {
            if (section.get(key) instanceof String url
                    && !url.isBlank()
                    && EtcdSettings.parseUrl(url).isEmpty()) {
                throw wrongAddress(url);
            }
        }
        if (section.get("protocol") instanceof String protocol
                && !protocol.matches("(?i)(https?)?")) {
            throw new CtlException("etcd3.protocol is \"" + protocol + "\": use http or https");
        }
        List<Optional<HostPort>> endpoints = EtcdSettings.parseEndpoints(section);
        if (endpoints.contains(Optional.empty())) {
            throw wrongAddress(
                    Stream.of("proxy", "url", "hosts")
                            .map(section::get)
                            .filter(Objects::nonNull)
                            .map(Object::toString)
                            .findFirst()
                            .orElse(""));
        }
        if (endpoints.isEmpty() && EtcdSettings.srvDomain(section).isEmpty()) {
            throw new CtlException("section etcd3 needs one of host, hosts, url, proxy, srv");
        }
        try {
            return EtcdSettings.of(section).toConfig();
        } catch (IllegalArgumentException e) {
            throw new CtlException("section etcd3: " + e.getMessage(), e);
        }
    }

    /**
     * Unlike the agent, the client also accepts URLs in {@code hosts}. One with TLS turns it on for
     * all.
     */
    private static Map<String, @Nullable Object> withPlainHosts(
            Map<String, @Nullable Object> given) {
        Map<String, @Nullable Object> section = new TreeMap<>(given);
        List<String> hosts = EtcdSettings.hosts(given);
        section.put(
                "hosts",
                hosts.stream()
                        .map(host -> host.replaceFirst("^https?://(?:[^/]*@)?([^/]*).*", "$1"))
                        .toList());
        if (hosts.stream().anyMatch(host -> host.startsWith("https://"))) {
            section.put("protocol", "https");
        }
        return section;
    }

    private static CtlException wrongAddress(String text) {
        return new CtlException(
                "section etcd3: \""
                        + text.replaceAll("[^/\\s]*@", "***@")
                        + "\" isn't a valid address");
    }
}
