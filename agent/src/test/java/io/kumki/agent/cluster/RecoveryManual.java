package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The blocks of docs/tasks/recover.md, so that the tests do what its readers do. */
final class RecoveryManual {

    private RecoveryManual() {}

    /** The first block in that language below the heading. */
    static String block(String heading, String language) throws IOException {
        Matcher block =
                Pattern.compile("(?s)## " + heading + "\n.*?```" + language + "\n(.*?)```")
                        .matcher(Files.readString(Path.of("../docs/tasks/recover.md")));
        assertThat(block.find()).as(heading).isTrue();
        return block.group(1).stripIndent();
    }

    /** Adds the section's setting and further keys of it to a member's configuration. */
    static String applied(String heading, String yaml, String... keys) throws IOException {
        YamlFile section = new YamlFile(block(heading, "yaml"));
        YamlFile file = new YamlFile(yaml).setAll("bootstrap", section.value("bootstrap"));
        if (section.text().contains("stanza:")) {
            file.set("bootstrap.from_backup.stanza", "it");
        }
        for (String key : keys) {
            file.setAll("bootstrap.from_backup", key);
        }
        return file.text();
    }
}
