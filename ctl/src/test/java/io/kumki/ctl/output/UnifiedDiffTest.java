package io.kumki.ctl.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UnifiedDiffTest {

    private static String numbers(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> i + "\n")
                .collect(Collectors.joining());
    }

    @Test
    void equal_texts_have_no_difference() {
        assertThat(UnifiedDiff.lines("a\nb\n", "a\nb\n")).isEmpty();
    }

    @Test
    void three_lines_of_context_stand_around_a_change() {
        assertThat(UnifiedDiff.lines(numbers(9), numbers(9).replace("5", "five")))
                .containsExactly(
                        "--- ",
                        "+++ ",
                        "@@ -2,7 +2,7 @@",
                        " 2",
                        " 3",
                        " 4",
                        "-5",
                        "+five",
                        " 6",
                        " 7",
                        " 8");
    }

    @Test
    void changes_close_together_share_a_hunk_and_distant_ones_do_not() {
        String before = numbers(30);
        assertThat(
                        UnifiedDiff.lines(
                                before,
                                before.replace("\n3\n", "\nx\n").replace("\n10\n", "\ny\n")))
                .filteredOn(line -> line.startsWith("@@"))
                .containsExactly("@@ -1,13 +1,13 @@");
        assertThat(
                        UnifiedDiff.lines(
                                before,
                                before.replace("\n3\n", "\nx\n").replace("\n11\n", "\ny\n")))
                .filteredOn(line -> line.startsWith("@@"))
                .containsExactly("@@ -1,6 +1,6 @@", "@@ -8,7 +8,7 @@");
    }

    @Test
    void single_lines_and_empty_sides_have_short_ranges() {
        assertThat(UnifiedDiff.lines("a\n", "b\n"))
                .containsExactly("--- ", "+++ ", "@@ -1 +1 @@", "-a", "+b");
        assertThat(UnifiedDiff.lines("", "b\n"))
                .containsExactly("--- ", "+++ ", "@@ -0,0 +1 @@", "+b");
        assertThat(UnifiedDiff.lines("a\n", ""))
                .containsExactly("--- ", "+++ ", "@@ -1 +0,0 @@", "-a");
    }

    @Test
    void distant_changes_in_a_long_text_stay_short() {
        String before = numbers(80_000);
        assertThat(UnifiedDiff.lines(before, "first\n" + before + "last\n"))
                .filteredOn(line -> !line.startsWith(" "))
                .containsExactly(
                        "--- ",
                        "+++ ",
                        "@@ -1,3 +1,4 @@",
                        "+first",
                        "@@ -79998,3 +79999,4 @@",
                        "+last");
    }

    @Test
    void thousands_of_changes_are_shown_as_one_replacement() {
        String head = "a\nb\nc\nd\n";
        String middle = numbers(80_000);
        assertThat(
                        UnifiedDiff.lines(
                                head + middle + head, head + middle.replace("\n", "x\n") + head))
                .hasSize(3 + 3 + 2 * 80_000 + 3)
                .startsWith("--- ", "+++ ", "@@ -2,80006 +2,80006 @@", " b", " c", " d", "-1")
                .endsWith("+80000x", " a", " b", " c");
        assertThat(UnifiedDiff.lines(head, head + middle))
                .hasSize(3 + 3 + 80_000)
                .startsWith("--- ", "+++ ", "@@ -2,3 +2,80003 @@", " b", " c", " d", "+1");
    }
}
