package io.kumki.agent.config;

import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.config.InvalidConfigException;
import io.kumki.config.Section;
import io.kumki.config.source.YamlText;
import io.kumki.dcs.json.ConfigPatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Configurations for tests. */
public final class Configs {

    public static final String MINIMAL =
            """
            scope: main
            name: pg-1
            restapi: {listen: '127.0.0.1:8008'}
            etcd3: {hosts: ['127.0.0.1:2379']}
            postgresql:
              listen: 127.0.0.1:5432
              data_dir: /data/pg
              authentication:
                superuser: {username: postgres, password: secret-1}
                replication: {username: repl, password: secret-2}
            """;

    private Configs() {}

    /** The sample that users copy. */
    public static String ofInstallPage() throws IOException {
        String page = Files.readString(Path.of("../docs/start/by-hand.md"));
        int begin = page.indexOf("scope: shop");
        return page.substring(begin, page.indexOf("\nEND", begin))
                .replace("$name", "pg-1")
                .replace("$address", "10.0.0.1")
                .replace("$major", "17")
                .replaceAll("\\$\\w+_password", "c2f1a07be9d34d68a5")
                .replace("$pooler", "true");
    }

    public static Map<String, @Nullable Object> tree(String yaml) throws InvalidConfigException {
        return new LinkedHashMap<String, @Nullable Object>(
                Section.of(YamlText.parse(yaml, "test")).values());
    }

    public static LocalConfig local(String yaml) throws InvalidConfigException {
        return new LocalConfig(
                "test.yml",
                tree(yaml),
                new TreeMap<>(),
                List.of(),
                List.of(),
                List.of(),
                Optional.empty());
    }

    public static NodeConfigReader.Reading reading(String yaml) throws InvalidConfigException {
        return NodeConfigReader.read(local(yaml));
    }

    /** The minimal configuration with more of it. */
    public static NodeConfigReader.Reading readingWith(String yaml) throws InvalidConfigException {
        return NodeConfigReader.read(
                new LocalConfig(
                        "test.yml",
                        ConfigPatch.apply(tree(MINIMAL), tree(yaml)),
                        new TreeMap<>(),
                        List.of(),
                        List.of(),
                        List.of(),
                        Optional.empty()));
    }
}
