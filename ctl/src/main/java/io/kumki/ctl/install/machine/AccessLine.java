package io.kumki.ctl.install.machine;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** A line of a {@code pg_hba.conf} or {@code pg_ident.conf} that PostgreSQL has accepted. */
public record AccessLine(List<String> fields) {

    /** A comment, or a field. A list continues after a comma and blanks. */
    private static final Pattern FIELD =
            Pattern.compile("#.*|(?:\"[^\"]*+\"|,[ \t]*+|[^\\s\"#])++");

    private static final Pattern QUOTED = Pattern.compile("\"[^\"]*\"");

    /** Without comments and empty lines. */
    public static List<AccessLine> parse(String file) {
        return file.replaceAll("\\\\\r?\n", "")
                .lines()
                .map(line ->
                        FIELD.matcher(line)
                                .results()
                                .map(MatchResult::group)
                                .filter(field -> !field.startsWith("#"))
                                .map(String::strip)
                                .toList())
                .filter(fields -> !fields.isEmpty())
                .map(AccessLine::new)
                .toList();
    }

    public boolean readsOtherFile() {
        return fields.getFirst().matches("include(_dir|_if_exists)?")
                || QUOTED.matcher(toString()).replaceAll("_").matches(".*[ ,]@.*");
    }

    public boolean hasSecret() {
        return fields.stream()
                .anyMatch(field -> field.matches("\"?(ldapbindpasswd|radiussecrets)=.*"));
    }

    public boolean isOverNetwork() {
        return fields.getFirst().startsWith("host");
    }

    /** Whether it is for all databases, roles and addresses. */
    public boolean coversEverything() {
        return List.of(field(1).split(",\\s*", -1)).contains("all")
                && field(2).equals("all")
                && (!isOverNetwork()
                        || field(3).matches("all|.*/0")
                        || field(4).matches("0\\.0\\.0\\.0|::"));
    }

    public boolean admitsOtherMachines() {
        return isOverNetwork() && !field(3).matches("127\\..*|::1(/128)?|localhost|samehost");
    }

    /** An address may have its mask in a field of its own. */
    public String method() {
        if (!isOverNetwork()) {
            return field(3);
        }
        return field(field(4).matches(".*[.:].*") ? 5 : 4);
    }

    private String field(int index) {
        return index < fields.size() ? fields.get(index).replace("\"", "") : "";
    }

    @Override
    public String toString() {
        return String.join(" ", fields);
    }
}
