package io.kumki.ha;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the names of the rules in the source code. */
final class RuleSources {

    static final Path DOCS = Path.of("../docs");

    private static final Path CORE = Path.of("src/main/java/io/kumki/ha");

    /** A rule's name is the only text of this form in the decision core. */
    private static final Pattern RULE = Pattern.compile("\"([a-z-]+\\.[a-z]+(?:-[a-z]+)*)\"");

    /** A rule may append one of these to its name when it runs. */
    static final List<String> ENDINGS = List.of("", "-gives-up-lead", "-again");

    private RuleSources() {}

    /** The names of all rules in {@code ha}. */
    static SortedSet<String> names() throws IOException {
        SortedSet<String> rules = new TreeSet<>();
        try (Stream<Path> files = Files.walk(CORE)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                RULE.matcher(Files.readString(file))
                        .results()
                        .forEach(rule -> rules.add(rule.group(1)));
            }
        }
        return rules;
    }
}
