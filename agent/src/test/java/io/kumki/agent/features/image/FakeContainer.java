package io.kumki.agent.features.image;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.config.merge.ResultingConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.config.InvalidConfigException;
import io.kumki.config.environment.OwnVariables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A directory that looks like a container of the image, with the image's real configuration file.
 */
record FakeContainer(Path root) {

    static final Path TOP =
            Path.of("").toAbsolutePath().endsWith("agent") ? Path.of("..") : Path.of("");
    static final String MEMBER =
            "KUMKI_SCOPE=s;KUMKI_ETCD3_HOSTS=e:1;POSTGRES_PASSWORD=secret1;REPLICATION_PASS=secret2;";

    static FakeContainer in(Path root) throws IOException {
        FakeContainer container = new FakeContainer(root.toRealPath());
        container.write(
                "proc/self/mountinfo",
                "1 0 0:1 / / rw - overlay overlay rw\n2 1 8:1 /v ~/var/lib/postgresql rw - ext4 /dev/sda1 rw\n");
        container.write("proc/meminfo", "MemTotal:       67108864 kB\n");
        container.write(
                "kumki.yml",
                Files.readString(TOP.resolve("packaging/image/kumki.yml"))
                        .replace("/var/lib", "~/var/lib"));
        return container;
    }

    /** A tilde in the text stands for the root. */
    Path write(String name, String text) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.resolveSibling(".").normalize());
        return Files.writeString(file, text.replace("~", root.toString()));
    }

    /**
     * @param variables {@code A=1;B=2}; a tilde stands for the root
     */
    LocalConfig load(String variables) throws InvalidConfigException {
        Map<String, String> environment =
                new HashMap<>(Map.of(OwnVariables.IMAGE, root + "/pg/bin", "HOSTNAME", "node1"));
        for (String variable : variables.replace("~", root.toString()).split(";", -1)) {
            String[] parts = variable.split("=", 2);
            if (parts.length == 2) {
                environment.put(parts[0], parts[1]);
            }
        }
        return new LocalConfigLoader(
                        Optional.of(root.resolve("kumki.yml")),
                        environment,
                        new ImageConventions(environment, new Container(root)))
                .load();
    }

    NodeConfig node(String variables) throws InvalidConfigException {
        return NodeConfigReader.read(load(variables)).config();
    }

    /** As a new cluster would have it. */
    PostgresConfig postgres(String variables)
            throws InvalidConfigException, RefusedConfigException {
        NodeConfig node = node(variables);
        return EffectiveConfig.merge(node, node.bootstrap().dcs()).postgres();
    }

    /** All that {@code --dry-run} prints. */
    String dryRun(String variables) throws RefusedConfigException {
        try {
            LocalConfig local = load(variables);
            return ResultingConfig.print(local) + local.warnings();
        } catch (InvalidConfigException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
