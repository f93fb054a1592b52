package io.kumki.dcs.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One record of {@code pg_hba.conf} or {@code pg_ident.conf}. It may be incomplete, or include a
 * file.
 *
 * @param text without its comment
 * @param fields the tokens of each field, which keep their quotes
 */
public record HbaLine(String text, List<List<String>> fields) {

    private static final Pattern QUOTED = Pattern.compile("\"((?:[^\"]|\"\")*+)\"?");

    /** Leaves out comments and empty lines. */
    public static List<HbaLine> parse(List<String> lines) {
        return joined(lines).stream()
                .map(line -> withoutComment(line).trim())
                .filter(text -> !text.isEmpty())
                .map(HbaLine::of)
                .toList();
    }

    public static List<HbaLine> parse(String file) {
        return parse(file.lines().toList());
    }

    /** A record without a comment, and without blanks at its end. */
    public static HbaLine of(String text) {
        Cursor cursor = new Cursor(text);
        List<List<String>> fields = new ArrayList<>();
        while (cursor.at < text.length()) {
            fields.add(cursor.list());
        }
        return new HbaLine(text, List.copyOf(fields));
    }

    public String type() {
        return unquoted(field(0));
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

    public boolean isOverNetwork() {
        return type().startsWith("host");
    }

    /** A keyword, a host name or an IP address, as written. Empty for a unix socket. */
    public String address() {
        return isOverNetwork() ? field(3) : "";
    }

    /** Empty unless the address is an IP address. */
    public Optional<IpNetwork> network() {
        return IpNetwork.ofHba(unquoted(address()), unquoted(field(4)));
    }

    /** A mask may have a field of its own. No method begins with a digit, or has a colon. */
    public int methodIndex() {
        if (!isOverNetwork()) {
            return 3;
        }
        return unquoted(field(4)).matches("\\d.*|[^=]*:.*") ? 5 : 4;
    }

    public String method() {
        return unquoted(field(methodIndex()));
    }

    public boolean rejects() {
        return method().equals("reject");
    }

    /** Whether the rule is for all databases and roles, and for all addresses of one kind. */
    public boolean coversEverything() {
        return databases().contains("all")
                && roles().contains("all")
                && (!isOverNetwork()
                        || address().equals("all")
                        || network().filter(all -> all.mask().isAnyLocalAddress()).isPresent());
    }

    public boolean isForOtherMachines() {
        return isOverNetwork()
                && !address().matches("\"?localhost\"?|samehost")
                && network().filter(own -> own.address().isLoopbackAddress()).isEmpty();
    }

    public boolean readsOtherFile() {
        return type().matches("include(_dir|_if_exists)?")
                || fields.stream().flatMap(List::stream).anyMatch(token -> token.matches("@.+"));
    }

    public boolean hasSecret() {
        return fields.stream()
                .flatMap(List::stream)
                .anyMatch(token -> unquoted(token).matches("(ldapbindpasswd|radiussecrets)=.*"));
    }

    /** The name that a token stands for. Within quotes, two quotes stand for one. */
    public static String unquoted(String token) {
        return QUOTED.matcher(token)
                .replaceAll(part -> Matcher.quoteReplacement(part.group(1).replace("\"\"", "\"")));
    }

    /** With one space between the fields. */
    @Override
    public String toString() {
        return fields.stream()
                .map(field -> String.join(",", field))
                .collect(Collectors.joining(" "));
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

        /** For PostgreSQL, a space from Unicode is part of a name. */
        private static boolean isBlank(char c) {
            return c == ' ' || c == '\t' || c == '\r';
        }

        private void blanks() {
            while (at < text.length() && isBlank(text.charAt(at))) {
                at++;
            }
        }

        /** As written, with its quotes. */
        private String token() {
            int from = at;
            boolean quoted = false;
            while (at < text.length()) {
                char c = text.charAt(at);
                if (!quoted && (c == ',' || isBlank(c))) {
                    break;
                }
                quoted ^= c == '"';
                at++;
            }
            return text.substring(from, at);
        }

        String rest() {
            return text.substring(at).trim();
        }
    }
}
