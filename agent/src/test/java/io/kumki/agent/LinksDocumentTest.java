package io.kumki.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Every link in the manual, and every page that a message or comment names, must exist. */
class LinksDocumentTest {

    private static final Path TOP = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern LINK =
            Pattern.compile("(?:]\\(|<img src=\")(?!\\w+:)([^)\"\\s]+)");
    private static final Pattern MENTION =
            Pattern.compile(
                    "(?:\"([A-Z][\\w ,'-]+)\\\\?\" in \\S*?)?\\b(docs/[\\w/-]+\\.md(?:#[\\w-]+)?)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");

    @Test
    void linksLeadToPagesAndHeadings() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path page : files(".*\\.md")) {
            for (String link : links(page)) {
                if (!exists(page, link)) {
                    broken.add(TOP.relativize(page) + ": " + link);
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void messagesNamePagesAndHeadingsThatExist() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path file :
                files(
                        "(\\w+/src/main|packaging|chart|compose|tools|guard|docs/monitoring)/.*|Makefile|Dockerfile")) {
            for (MatchResult mention :
                    MENTION.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                            .results()
                            .toList()) {
                if (!exists(mention)) {
                    broken.add(TOP.relativize(file) + ": " + mention.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void theIndexListsEveryPageForUsers() throws IOException {
        Path index = TOP.resolve("docs/README.md");
        List<Path> listed = links(index).stream().map(index::resolveSibling).toList();

        assertThat(files("docs/(?!adr/|dev/|README).*\\.md"))
                .filteredOn(page -> !listed.contains(page))
                .as("pages that docs/README.md lacks")
                .isEmpty();
    }

    private static List<String> links(Path page) throws IOException {
        return LINK.matcher(prose(page).replaceAll("`[^`\n]*`", ""))
                .results()
                .map(link -> link.group(1))
                .toList();
    }

    /** A quoted title is a heading, or the beginning of a table's row. */
    private static boolean exists(MatchResult mention) throws IOException {
        String title = mention.group(1);
        return exists(TOP.resolve("README.md"), mention.group(2))
                && (title == null
                        || prose(TOP.resolve(mention.group(2)))
                                .lines()
                                .anyMatch(line -> line.matches("(#+|\\|) " + title + ".*")));
    }

    private static boolean exists(Path from, String link) throws IOException {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? from : from.resolveSibling(parts[0]);
        return Files.exists(target) && (parts.length == 1 || anchors(target).contains(parts[1]));
    }

    /** A repeated heading gets a number. */
    private static Set<String> anchors(Path page) throws IOException {
        Set<String> anchors = new HashSet<>();
        for (MatchResult heading : HEADING.matcher(prose(page)).results().toList()) {
            String anchor = anchor(heading.group(1));
            for (int number = 1; !anchors.add(anchor); number++) {
                anchor = anchor(heading.group(1)) + "-" + number;
            }
        }
        return anchors;
    }

    private static String anchor(String heading) {
        return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
    }

    private static String prose(Path page) throws IOException {
        return Files.readString(page).replaceAll("(?s)```.*?```", "");
    }

    private static List<Path> files(String pattern) {
        List<Path> found =
                below(TOP.toFile())
                        .filter(file -> TOP.relativize(file).toString().matches(pattern))
                        .toList();
        assertThat(found).isNotEmpty();
        return found;
    }

    private static Stream<Path> below(File file) {
        File[] entries = file.listFiles((_, name) -> !name.matches("\\..*|target|node_modules"));
        return entries == null
                ? Stream.of(file.toPath())
                : Stream.of(entries).flatMap(LinksDocumentTest::below);
    }
}
