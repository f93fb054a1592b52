package io.kumki.agent.config.check;

import io.kumki.config.EtcdSettings;
import io.kumki.config.HostPort;
import io.kumki.config.Problem;
import io.kumki.config.Section;
import io.kumki.config.schema.Secrets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Checks the endpoints of the section {@code etcd3}. */
final class EtcdSectionChecks {

    private EtcdSectionChecks() {}

    static List<Problem> problems(Section section) {
        List<Problem> problems = new ArrayList<>();
        for (String key : List.of("proxy", "url")) {
            if (section.get(key) instanceof String text && EtcdSettings.parseUrl(text).isEmpty()) {
                problems.add(
                        new Problem(
                                "etcd3." + key,
                                Secrets.shown("etcd3." + key, text),
                                "must be a URL such as https://10.0.0.1:2379"));
            }
        }
        if (!problems.isEmpty()) {
            return problems;
        }
        List<Optional<HostPort>> endpoints = EtcdSettings.parseEndpoints(section.values());
        boolean wrongType = section.has("hosts") && !hostsReadable(section.get("hosts"));
        if (endpoints.isEmpty()
                && EtcdSettings.srvDomain(section.values()).isEmpty()
                && !wrongType) {
            problems.add(
                    new Problem(
                            "etcd3",
                            "",
                            "names no endpoint; give one of hosts, host, url, proxy or srv, such as"
                                    + " hosts: ['10.0.0.1:2379']"));
        }
        if (endpoints.stream().anyMatch(Optional::isEmpty)) {
            String key = section.has("hosts") ? "etcd3.hosts" : "etcd3.host";
            problems.add(
                    new Problem(
                            key,
                            Secrets.shown(
                                    key, section.get(section.has("hosts") ? "hosts" : "host")),
                            "must hold addresses HOST[:PORT] with ports from 1 to 65535, without"
                                    + " protocol (that is etcd3.protocol)"));
        }
        return problems;
    }

    private static boolean hostsReadable(@Nullable Object hosts) {
        return hosts instanceof String || hosts instanceof List;
    }
}
