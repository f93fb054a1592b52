package io.kumki.agent.postgres.settings;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The lines of {@code pg_hba.conf} that remain while clients are blocked. They admit only standbys
 * and the cluster's own roles, from the same addresses and by the same methods as before.
 *
 * <p>A line for {@code all} or for several roles is narrowed to the cluster's own roles. Lines that
 * only reject, and those for physical replication, stay as they are. What can't be narrowed (roles
 * by membership, by regular expression, from a file; included files) is left out. That admits no
 * role that its own line wouldn't admit.
 */
public final class HeldOffAccess {

    private static final Set<String> TYPES =
            Set.of("local", "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc");

    private HeldOffAccess() {}

    /** The fields of a record that name database and role. The rest has address and method. */
    private record Line(String type, List<String> databases, List<String> roles, String rest) {}

    /**
     * @param lines of the original file
     * @param ours the cluster's own roles
     */
    public static List<String> of(List<String> lines, SortedSet<String> ours) {
        List<String> left = new ArrayList<>();
        for (String whole : joined(lines)) {
            String text = withoutComment(whole).strip();
            Line line = text.isEmpty() ? null : parse(text);
            if (line == null) {
                continue;
            }
            if (words(line.rest()).contains("reject")) {
                left.add(text);
                continue;
            }
            if (line.databases().contains("replication")) {
                left.add(written(line, List.of("replication"), line.roles()));
            }
            List<String> databases = without(line.databases(), "replication"::equals);
            List<String> roles =
                    ours.stream()
                            .filter(role -> line.roles().stream().anyMatch(t -> names(t, role)))
                            .map(HeldOffAccess::quoted)
                            .toList();
            if (!databases.isEmpty() && !roles.isEmpty()) {
                left.add(written(line, databases, roles));
            }
        }
        return left;
    }

    /** Whether these are the lines of a file that blocks clients. */
    public static boolean narrowed(List<String> lines) {
        return !lines.isEmpty() && lines.getFirst().startsWith(ClientGate.FIRST_LINE);
    }

    /** The fields of each record. A field is a list of tokens, which keep their quotes. */
    public static List<List<List<String>>> fields(List<String> lines) {
        List<List<List<String>>> records = new ArrayList<>();
        for (String whole : joined(lines)) {
            Cursor cursor = new Cursor(withoutComment(whole));
            List<List<String>> fields = new ArrayList<>();
            while (!cursor.rest().isEmpty()) {
                fields.add(cursor.list());
            }
            if (!fields.isEmpty()) {
                records.add(fields);
            }
        }
        return records;
    }

    private static boolean names(String token, String role) {
        return token.equals("all") || token.equals(role) || token.equals(quoted(role));
    }

    private static String written(Line line, List<String> databases, List<String> roles) {
        return String.join(
                " ",
                line.type(),
                String.join(",", databases),
                String.join(",", roles),
                line.rest());
    }

    private static List<String> without(List<String> tokens, Predicate<String> which) {
        return tokens.stream().filter(which.negate()).toList();
    }

    private static List<String> words(String rest) {
        return List.of(rest.split("\\s+"));
    }

    /** In quotes a word like {@code all} is a name. */
    private static String quoted(String role) {
        return "\"" + role.replace("\"", "\"\"") + "\"";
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

    private static @Nullable Line parse(String text) {
        Cursor cursor = new Cursor(text);
        String type = String.join(",", cursor.list());
        List<String> databases = cursor.list();
        List<String> roles = cursor.list();
        String rest = cursor.rest();
        return TYPES.contains(type.toLowerCase(Locale.ROOT)) && !roles.isEmpty() && !rest.isEmpty()
                ? new Line(type, databases, roles, rest)
                : null;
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
