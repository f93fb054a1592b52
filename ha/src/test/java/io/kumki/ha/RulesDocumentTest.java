package io.kumki.ha;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.restore.RestoreDecisionsTest;
import io.kumki.ha.upgrade.UpgradeDecisionsTest;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each rule has a row in {@link RulesTest}, and a sentence in {@code docs/reference/rules.md}. */
class RulesDocumentTest {

    private static final Pattern ROW = Pattern.compile("(?m)^\\| `([a-z.-]+)` \\| .+ \\|$");

    /** {@link EveryStateTest} shows that nothing reaches it. */
    private static final String LAST_RESORT = "wait.no-rule-applies";

    @Test
    void theDocumentExplainsExactlyTheRules() throws IOException {
        SortedSet<String> possible = new TreeSet<>();
        RuleSources.names()
                .forEach(rule -> RuleSources.ENDINGS.forEach(end -> possible.add(rule + end)));

        assertThat(
                        ROW.matcher(
                                        Files.readString(
                                                RuleSources.DOCS.resolve("reference/rules.md")))
                                .results()
                                .map(row -> row.group(1)))
                .doesNotHaveDuplicates()
                .containsAll(tested())
                .isSubsetOf(possible);
    }

    @Test
    void everyRuleOfTheCodeHasARow() throws IOException {
        SortedSet<String> tested = tested();
        SortedSet<String> missing = RuleSources.names();
        missing.removeIf(
                rule -> RuleSources.ENDINGS.stream().anyMatch(end -> tested.contains(rule + end)));

        assertThat(missing).as("rules without a row in RulesTest").containsExactly(LAST_RESORT);
    }

    private static SortedSet<String> tested() {
        return Stream.of(
                        RulesTest.all()
                                .map(row ->
                                        Objects.requireNonNull((Situations) row.get()[0]).get()),
                        RestoreDecisionsTest.situations(),
                        UpgradeDecisionsTest.situations())
                .flatMap(all -> all)
                .map(s -> Rules.decide(s).rule())
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
