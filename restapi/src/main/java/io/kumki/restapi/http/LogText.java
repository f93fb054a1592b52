package io.kumki.restapi.http;

import org.jspecify.annotations.Nullable;

/** Makes a client's input safe to log: one short, printable line. */
public final class LogText {

    private static final int LIMIT = 200;

    private LogText() {}

    /** Invisible characters and changes of writing direction could disguise a log line too. */
    private static boolean printable(char c) {
        return switch (Character.getType(c)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR ->
                    false;
            default -> true;
        };
    }

    /** Whether a text can be written as it is. */
    public static boolean printable(String text) {
        return text.chars().allMatch(c -> printable((char) c));
    }

    public static String of(@Nullable Object value) {
        if (value == null) {
            return "";
        }
        String text = value.toString();
        StringBuilder shown = new StringBuilder();
        for (int i = 0; i < text.length() && i < LIMIT; i++) {
            char c = text.charAt(i);
            if (!printable(c)) {
                shown.append(String.format("\\u%04x", (int) c));
            } else {
                shown.append(c);
            }
        }
        return text.length() > LIMIT ? shown + "…" : shown.toString();
    }
}
