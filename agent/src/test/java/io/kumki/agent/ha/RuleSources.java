package io.kumki.agent.ha;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the names of the rules in the source code. */
final class RuleSources {

    static final Path DOCS = Path.of("../docs");

    private static final Path AGENT = Path.of("src/main/java/io/kumki/agent");

    /** A rule's name is the only text of this form in the decision core. */
    private static final Pattern RULE = Pattern.compile("\"([a-z-]+\\.[a-z]+(?:-[a-z]+)*)\"");

    /** These are put behind a rule's name when it runs. */
    static final List<String> ENDINGS = List.of("", "-gives-up-lead", "-again");

    private RuleSources() {}

    /** Each rule below that package, with its classes, such as {@code leader.PromotionRules}. */
    static SortedMap<String, SortedSet<String>> in(String directory) throws IOException {
        Path root = AGENT.resolve(directory);
        SortedMap<String, SortedSet<String>> rules = new TreeMap<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String type =
                        root.relativize(file).toString().replace(".java", "").replace('/', '.');
                RULE.matcher(Files.readString(file))
                        .results()
                        .forEach(rule ->
                                rules.computeIfAbsent(rule.group(1), _ -> new TreeSet<>())
                                        .add(type));
            }
        }
        return rules;
    }
}
