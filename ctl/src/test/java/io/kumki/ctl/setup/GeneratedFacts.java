package io.kumki.ctl.setup;

import io.kumki.ctl.output.OperatorYaml;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What other programs see of a directory and an installed machine: names, addresses, ports,
 * settings and connection strings. Each fact is one line, without its random parts.
 */
final class GeneratedFacts {

    private final SortedSet<String> facts = new TreeSet<>();

    private GeneratedFacts() {}

    static SortedSet<String> of(Path directory, Path root, String machine)
            throws IOException, CertificateParsingException {
        GeneratedFacts found = new GeneratedFacts();
        found.files(directory);
        found.files(root);
        found.lines(directory.resolve("clients/connections.env"));
        found.lines(directory.resolve("clients/prometheus.yml"));
        found.haproxy(directory.resolve("clients/haproxy.cfg"));
        Bundle.class
                .cast(BundleFile.read(directory.resolve(machine + ".kumki")))
                .node()
                .own()
                .getSubjectAlternativeNames()
                .forEach(name -> found.add("certificate " + name.getLast()));
        found.lines(root.resolve("etc/default/etcd"));
        found.lines(root.resolve("etc/pgbackrest.conf"));
        found.settings(
                "kumki.yml",
                OperatorYaml.parseMapping(
                        Disk.read(root.resolve("etc/kumki/kumki.yml")), "kumki.yml"));
        return found.facts;
    }

    private void files(Path top) throws IOException {
        try (Stream<Path> paths = Files.walk(top)) {
            paths.filter(Files::isRegularFile)
                    .map(file -> top.relativize(file).toString())
                    .filter(name -> !name.matches("\\.lock|.*/revision-\\d+/.*"))
                    .forEach(name -> add("file " + name));
        }
    }

    private void lines(Path file) throws IOException {
        for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
            if (!line.strip().matches("|#.*")) {
                add(file.getFileName() + " " + line.strip());
            }
        }
    }

    private void haproxy(Path file) throws IOException {
        String section = "";
        for (String line : Files.readAllLines(file)) {
            List<String> words = List.of(line.strip().split(" +", -1));
            switch (words.getFirst()) {
                case "listen", "frontend", "backend" -> section = words.get(1);
                case "bind" -> add("haproxy " + section + " listens on " + words.get(1));
                case "server" ->
                        add(
                                "haproxy "
                                        + section
                                        + " leads to "
                                        + words.get(1)
                                        + " "
                                        + words.get(2));
                default -> {}
            }
        }
    }

    private void settings(String path, @Nullable Object value) {
        if (value instanceof Map<?, ?> section) {
            section.forEach((key, inner) -> settings(path + "." + key, inner));
        } else {
            // a size may follow the free space of this machine
            add(path.contains(".default_parameters.") ? path : path + " " + value);
        }
    }

    private void add(String fact) {
        facts.add(fact.replaceAll("\\b[A-Za-z0-9]{32}\\b|(?<=TOKEN=).*", "RANDOM"));
    }
}
