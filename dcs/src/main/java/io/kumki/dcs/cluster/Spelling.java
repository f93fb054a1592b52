package io.kumki.dcs.cluster;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Finds the word that a misspelled one was meant to be. */
public final class Spelling {

    /** Two swapped letters count as two changes. */
    private static final int MOST_CHANGES = 2;

    private Spelling() {}

    /**
     * The nearest known word, if it starts with {@code word} or differs only by a typo. The first
     * letter decides a tie.
     */
    public static Optional<String> meant(String word, Collection<String> known) {
        return known.stream()
                .filter(other ->
                        changes(word, other) <= Math.min(MOST_CHANGES, word.length() / 2)
                                || word.length() > MOST_CHANGES && other.startsWith(word))
                .min(
                        Comparator.<String>comparingInt(other -> changes(word, other))
                                .thenComparing(other -> !other.regionMatches(0, word, 0, 1)));
    }

    /** Letters to insert, remove or replace (Levenshtein). */
    public static int changes(String one, String other) {
        int[] row = new int[other.length() + 1];
        for (int j = 0; j < row.length; j++) {
            row[j] = j;
        }
        for (int i = 1; i <= one.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j < row.length; j++) {
                int replaced = diagonal + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
            }
        }
        return row[other.length()];
    }
}
