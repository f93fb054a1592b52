package io.kumki.dcs.cluster;

import java.util.ArrayList;
import java.util.List;

/**
 * One record of {@code pg_hba.conf}. It may be incomplete, or include a file.
 *
 * @param text without its comment
 * @param fields the tokens of each field, which keep their quotes
 */
public record HbaLine(String text, List<List<String>> fields) {

    /** Leaves out comments and empty lines. */
    public static List<HbaLine> parse(List<String> lines) {
        return joined(lines).stream()
                .map(line -> withoutComment(line).strip())
                .filter(text -> !text.isEmpty())
                .map(HbaLine::of)
                .toList();
    }

    private static HbaLine of(String text) {
        Cursor cursor = new Cursor(text);
        List<List<String>> fields = new ArrayList<>();
        while (!cursor.rest().isEmpty()) {
            fields.add(cursor.list());
        }
        return new HbaLine(text, List.copyOf(fields));
    }

    public String type() {
        return field(0);
    }

    public List<String> databases() {
        return tokens(1);
    }

    public List<String> roles() {
        return tokens(2);
    }

    /** The address, the method and its options, as written. */
    public String afterRoles() {
        Cursor cursor = new Cursor(text);
        for (int i = 0; i < 3; i++) {
            cursor.list();
        }
        return cursor.rest();
    }

    public int size() {
        return fields.size();
    }

    /** Empty if the record has no such field. */
    public List<String> tokens(int index) {
        return index < size() ? fields.get(index) : List.of();
    }

    public String field(int index) {
        return String.join(",", tokens(index));
    }

    /** From version 14 on a backslash at its end continues a line. */
    private static List<String> joined(List<String> lines) {
        List<String> whole = new ArrayList<>();
        StringBuilder open = new StringBuilder();
        for (String line : lines) {
            if (line.endsWith("\\")) {
                open.append(line, 0, line.length() - 1);
            } else {
                whole.add(open.append(line).toString());
                open.setLength(0);
            }
        }
        if (!open.isEmpty()) {
            whole.add(open.toString());
        }
        return whole;
    }

    private static String withoutComment(String line) {
        boolean quoted = false;
        for (int i = 0; i < line.length(); i++) {
            char c = line.charAt(i);
            quoted ^= c == '"';
            if (c == '#' && !quoted) {
                return line.substring(0, i);
            }
        }
        return line;
    }

    /** Reads fields: lists of tokens with commas between, blanks allowed after a comma. */
    private static final class Cursor {
        private final String text;
        private int at;

        Cursor(String text) {
            this.text = text;
        }

        List<String> list() {
            List<String> tokens = new ArrayList<>();
            boolean more = true;
            while (more) {
                blanks();
                String token = token();
                if (!token.isEmpty()) {
                    tokens.add(token);
                }
                more = at < text.length() && text.charAt(at) == ',';
                at += more ? 1 : 0;
            }
            return tokens;
        }

        private void blanks() {
            while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
                at++;
            }
        }

        /** As written, with its quotes. */
        private String token() {
            int from = at;
            boolean quoted = false;
            while (at < text.length()) {
                char c = text.charAt(at);
                if (!quoted && (c == ',' || Character.isWhitespace(c))) {
                    break;
                }
                quoted ^= c == '"';
                at++;
            }
            return text.substring(from, at);
        }

        String rest() {
            return text.substring(at).strip();
        }
    }
}
