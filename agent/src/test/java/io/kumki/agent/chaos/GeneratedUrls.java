package io.kumki.agent.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The connection strings of {@code kumkictl init}, without TLS, and with a chosen first host. */
record GeneratedUrls(String file) {

    static GeneratedUrls of(Options options) throws IOException {
        Hosts.run(
                "env",
                "-C",
                options.home().toString(),
                options.distribution() + "/bin/kumkictl",
                "init",
                "generated",
                "n1=10.77.0.1",
                "n2=10.77.0.2",
                "n3=10.77.0.3",
                "--clients",
                "10.77.0.0/24",
                "--no-backups",
                "--pooler=transaction");
        return new GeneratedUrls(
                Files.readString(options.home().resolve("generated/clients/connections.env")));
    }

    /**
     * @param name such as {@code POOLER_URL}
     */
    String url(String name, List<ChaosNode> inOrder) {
        Matcher line =
                Pattern.compile("(?m)^" + name + "='[^?]*:(\\d+)/[^?]*\\?(.*)'$").matcher(file);
        if (!line.find()) {
            throw new IllegalStateException("connections.env has no " + name);
        }
        String hosts =
                inOrder.stream()
                        .map(node -> node.address() + ":" + line.group(1))
                        .collect(Collectors.joining(","));
        String options =
                Arrays.stream(line.group(2).split("&", -1))
                        .filter(option -> !option.matches("(ssl|user).*"))
                        .collect(Collectors.joining("&"));
        return (name.contains("JDBC") ? "jdbc:postgresql://" : "postgresql://app@")
                + hosts
                + "/postgres?"
                + options;
    }
}
