package io.kumki.ctl.output;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.algorithm.Change;
import com.github.difflib.algorithm.DiffAlgorithmListener;
import com.github.difflib.patch.DeltaType;
import com.github.difflib.patch.Patch;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;

/** The unified difference of two texts with 3 lines of context, as patronictl prints it. */
public final class UnifiedDiff {

    private static final int CONTEXT = 3;

    /**
     * The search for the shortest difference takes time and memory by the square of the changed
     * lines. Beyond this many, everything from the first change to the last is shown as replaced.
     */
    private static final int MAX_SEARCHED_LINES = 2_000;

    private UnifiedDiff() {}

    /**
     * The lines of the difference, with the headers {@code --- } and {@code +++ }; none if equal.
     */
    public static List<String> lines(String before, String after) {
        List<String> old = before.lines().toList();
        Patch<String> patch = patch(old, after.lines().toList());
        return UnifiedDiffUtils.generateUnifiedDiff("", "", old, patch, CONTEXT).stream()
                .map(line -> line.startsWith("@@") ? shortRanges(line) : line)
                .toList();
    }

    /** GNU's form omits a length of 1, and an empty text begins at line 0. */
    private static String shortRanges(String header) {
        return header.replace(",1 ", " ").replaceAll("([-+])1,0 ", "$10,0 ");
    }

    private static Patch<String> patch(List<String> before, List<String> after) {
        try {
            return DiffUtils.diff(before, after, new SearchLimit());
        } catch (CancellationException _) {
            int head = equalLines(before, after);
            int tail =
                    equalLines(
                            before.subList(head, before.size()).reversed(),
                            after.subList(head, after.size()).reversed());
            Change all =
                    new Change(
                            DeltaType.CHANGE,
                            head,
                            before.size() - tail,
                            head,
                            after.size() - tail);
            return Patch.generate(before, after, List.of(all));
        }
    }

    /** How many lines at the start of both lists are equal. */
    private static int equalLines(List<String> a, List<String> b) {
        int mismatch = Arrays.mismatch(a.toArray(), b.toArray());
        return mismatch < 0 ? a.size() : mismatch;
    }

    private static final class SearchLimit implements DiffAlgorithmListener {
        @Override
        public void diffStart() {}

        @Override
        public void diffStep(int changedLines, int allLines) {
            if (changedLines > MAX_SEARCHED_LINES) {
                throw new CancellationException();
            }
        }

        @Override
        public void diffEnd() {}
    }
}
