package io.kumki.agent.ha;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.ha.model.LocalServer.Postmaster;
import io.kumki.agent.ha.model.Situation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Generates {@code docs/dev/rule-map.md} by running the rules on the rows of {@link RulesTest}. */
class RuleMapTest {

    private static final Path PAGE = RuleSources.DOCS.resolve("dev/rule-map.md");

    private static final List<String> KEYS =
            List.of(
                    "this member leads",
                    "another one leads",
                    "the leader key is free",
                    "etcd doesn't answer");

    private static final String HEAD =
            """
            # Which rules decide when

            Each cell lists the classes below `agent.ha` that decide in that state. `Rules.ORDER` says which comes first. Rules that several classes name are left out.
            `make pages` generates this page by running the rules on their test cases, so an empty cell has no such case.

            """;

    @Test
    void thePageShowsWhatTheRulesDo() throws IOException {
        String page = page();
        if (Boolean.getBoolean("kumki.write-rules")) {
            Files.writeString(PAGE, page);
        }
        assertThat(Files.readString(PAGE)).as("outdated: run \"make pages\"").isEqualTo(page);
    }

    private static String page() throws IOException {
        SortedMap<String, SortedSet<String>> sources = RuleSources.in("ha");
        SortedMap<String, List<Situation>> rows =
                RulesTest.all()
                        .map(row -> Objects.requireNonNull((Situations) row.get()[0]).get())
                        .collect(
                                Collectors.groupingBy(
                                        RuleMapTest::state, TreeMap::new, Collectors.toList()));
        StringBuilder page =
                new StringBuilder(
                        HEAD
                                + "| Local state | "
                                + String.join(" | ", KEYS)
                                + " |\n|---|---|---|---|---|\n");
        rows.forEach((state, situations) -> {
            page.append("| ").append(state);
            for (String key : KEYS) {
                page.append(" | ")
                        .append(
                                situations.stream()
                                        .filter(s -> key(s).equals(key))
                                        .flatMap(s -> classes(sources, s).stream())
                                        .distinct()
                                        .sorted()
                                        .collect(Collectors.joining("<br>")));
            }
            page.append(" |\n");
        });
        return page.toString();
    }

    /** A name that several classes use doesn't show which of them decided. */
    private static List<String> classes(SortedMap<String, SortedSet<String>> sources, Situation s) {
        String rule = Rules.decide(s).rule();
        SortedSet<String> found =
                RuleSources.ENDINGS.stream()
                        .map(end ->
                                sources.getOrDefault(
                                        rule.replaceFirst(end + "$", ""), new TreeSet<>()))
                        .filter(types -> !types.isEmpty())
                        .findFirst()
                        .orElseGet(TreeSet::new);
        return found.size() == 1 ? List.copyOf(found) : List.of();
    }

    private static String state(Situation s) {
        if (s.command().isPresent()) {
            return "an operator's command waits";
        }
        if (s.ongoing().isPresent()) {
            return "an operation runs";
        }
        if (s.server().control().isEmpty()) {
            return "no usable data";
        }
        if (s.server().answer().isPresent()) {
            return s.server().primary() ? "the server is a primary" : "the server is a standby";
        }
        return s.server().postmaster() == Postmaster.STOPPED
                ? "the server is stopped"
                : "the server doesn't answer";
    }

    private static String key(Situation s) {
        if (s.etcdSilent()) {
            return KEYS.get(3);
        }
        return s.vacant() ? KEYS.get(2) : KEYS.get(s.iHoldKey() ? 0 : 1);
    }
}
