package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Compose's files for HAProxy come from the same source as that of {@code init}. {@code make pages}
 * writes them.
 */
class ComposeHaproxyDocumentTest {

    private static final String GLOBAL =
            """

            # Docker's DNS: a node may be away when HAProxy starts, and come back with another address.
            resolvers docker
                nameserver dns 127.0.0.11:53
                resolve_retries 3
                timeout resolve 1s
                timeout retry 1s
                hold valid 1s
                # The loss of a name ends even the connections that are just starting, so the checks must notice a dead node first.
                hold nx 3s
            """;

    private static final String PAGES =
            """

            # For the container's health check, inside of it only.
            frontend health
                bind 127.0.0.1:7001
                monitor-uri /
                monitor fail unless { date(0,ms),sub(proc.led_at) lt 5000 }

            listen statistics
                bind :7000
                stats enable
                stats uri /
                stats refresh 2s
            """;

    @Test
    void theFileOfTheClusterIsUpToDate() throws IOException {
        List<HaproxyFile.Target> members = services("node", 4);
        List<HaproxyFile.Target> poolers =
                services("node", 3).stream()
                        .map(node ->
                                new HaproxyFile.Target(
                                        node.name(), node.host().replace("node", "pooler")))
                        .toList();
        Template file = file("ha.yml", members);
        compare(
                "haproxy.cfg",
                members,
                file.with(
                                "tls",
                                ".if defined(AGENTS_CA)\n"
                                        + HaproxyFile.tls("\"$AGENTS_CA\"")
                                        + "\n.endif")
                        .with(
                                "pooled",
                                "\n.if defined(POOLERS)"
                                        + file.textOf(HaproxyFile.pooled(poolers, ":5002"))
                                        + ".endif"));
    }

    @Test
    void theFileForCitusIsUpToDate() throws IOException {
        List<HaproxyFile.Target> members = services("coordinator", 2);
        compare("haproxy-citus.cfg", members, file("citus.yml", members));
    }

    private static Template file(String project, List<HaproxyFile.Target> members) {
        return HaproxyFile.plain(members, ":5000", ":5001", "/dev/shm/haproxy")
                .with(
                        "heading",
                        "# HAProxy for "
                                + project
                                + ". \"make pages\" writes this file from the template of \"kumkictl init\".")
                .with("global", GLOBAL)
                .with("resolver", " resolvers docker resolve-opts allow-dup-ip init-addr libc,none")
                .with("lag", "?lag=${MAX_READ_LAG}");
    }

    private static List<HaproxyFile.Target> services(String name, int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(number -> new HaproxyFile.Target(name + number, name + number))
                .toList();
    }

    private static String mirror(String name, String original, List<HaproxyFile.Target> members) {
        String heading =
                """

                # For monitoring only. It has the states of "%2$s" without the backup server, so it counts as down when no member is fit.
                backend %1$s
                    option httpchk
                    http-check disable-on-404
                """
                        .formatted(name, original);
        return heading
                + members.stream()
                        .map(member ->
                                "    server %1$s 127.0.0.1:1 track %2$s/%1$s\n"
                                        .formatted(member.name(), original))
                        .collect(Collectors.joining());
    }

    private static void compare(String name, List<HaproxyFile.Target> members, Template template)
            throws IOException {
        Path file = Path.of("../compose", name);
        String text =
                template.text().replaceAll("\n{3,}", "\n\n")
                        + mirror("leader", "write", members)
                        + mirror("standbys", "read", members)
                        + PAGES;
        if (Boolean.getBoolean("kumki.write-files")) {
            Files.writeString(file, text);
        }
        assertThat(file).as("run \"make pages\"").hasContent(text);
    }
}
