package io.kumki.ha.sync;

import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.MemberName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What {@code synchronous_standby_names} demands: a commit waits until {@code count} of {@code
 * names} have confirmed it.
 *
 * @param kind how it is written
 * @param count at most the number of names; 0 if no standby is required by name
 * @param names compared ignoring case, as PostgreSQL does
 * @param wildcard {@code *}, or a list with {@link #PLACEHOLDER}: any standby may confirm. That
 *     guarantees nothing about a particular one, so there are no names and the count is 0
 */
record SyncDemand(Kind kind, int count, SortedSet<String> names, boolean wildcard) {

    /** Which standbys count. */
    enum Kind {
        /** The first in the list that are connected. */
        FIRST,
        /** Any of the list. */
        ANY
    }

    /** Marks a list that replaces {@code *}. Patroni reserves this name, so no standby has it. */
    static final String PLACEHOLDER = "__patroni_strict_sync_replica_placeholder__";

    static final SyncDemand NOBODY = new SyncDemand(Kind.FIRST, 0, none(), false);

    private static final Pattern LIST =
            Pattern.compile("(?is)(?:(FIRST|ANY)\\s+)?(\\d{1,6})\\s*\\((.*)\\)");
    private static final Pattern ENTRY =
            Pattern.compile(
                    "\\s*(\"((?:[^\"]|\"\")+)\"|[A-Za-z_\\x80-\\uffff][\\w$\\x80-\\uffff]*|\\d+|\\*)\\s*");
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z_][A-Za-z_0-9$]*");

    SyncDemand {
        SortedSet<String> own = none();
        own.addAll(names);
        names = Collections.unmodifiableSortedSet(own);
        count = Math.min(count, names.size());
    }

    private static SortedSet<String> none() {
        return new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    }

    /** {@code count} of these must confirm. */
    static SyncDemand of(Kind kind, int count, Collection<String> names) {
        SortedSet<String> all = none();
        all.addAll(names);
        return new SyncDemand(kind, count, all, false);
    }

    /** Any one standby must confirm. */
    static SyncDemand anyStandby(Kind kind) {
        return new SyncDemand(kind, 0, none(), true);
    }

    boolean names(MemberName name) {
        return names.contains(name.value());
    }

    /** Whether commits wait for a standby at all. */
    boolean active() {
        return wildcard || count > 0;
    }

    /** The demand in the parameter's syntax. The server gets {@link #textAmong}. */
    String text() {
        if (!active()) {
            return "";
        }
        List<String> parts =
                wildcard ? List.of("*") : names.stream().map(SyncDemand::quoted).toList();
        String list = String.join(",", parts);
        return switch (kind) {
            case ANY -> "ANY " + Math.max(1, count) + " (" + list + ")";
            case FIRST -> parts.size() == 1 ? list : count + " (" + list + ")";
        };
    }

    /**
     * The value of the parameter, with these members in place of {@code *}. A logical subscriber or
     * {@code pg_receivewal} matches {@code *}, and would confirm commits that no member has.
     */
    String textAmong(Collection<MemberName> members) {
        List<String> listed = wildcard ? texts(members) : new ArrayList<>(names);
        listed.replaceAll(ApplicationNames::of);
        if (wildcard) {
            listed.add(PLACEHOLDER);
        }
        return of(kind, wildcard ? 1 : count, listed).text();
    }

    private static String quoted(String name) {
        boolean keyword = name.equalsIgnoreCase("first") || name.equalsIgnoreCase("any");
        return PLAIN.matcher(name).matches() && !keyword
                ? name
                : "\"" + name.replace("\"", "\"\"") + "\"";
    }

    /** Parses a value that PostgreSQL has accepted. An unreadable value requires no standby. */
    static SyncDemand parse(String value) {
        String text = value.strip();
        Matcher list = LIST.matcher(text);
        if (list.matches()) {
            Kind kind =
                    list.group(1) != null && list.group(1).toUpperCase(Locale.ROOT).equals("ANY")
                            ? Kind.ANY
                            : Kind.FIRST;
            return read(kind, Integer.parseInt(list.group(2)), list.group(3));
        }
        return read(Kind.FIRST, 1, text);
    }

    /** Whether a value has this name in its list, with or without {@link #PLACEHOLDER}. */
    static boolean lists(String value, MemberName name) {
        return parse(value.replace(PLACEHOLDER, "\"/\"")).names(name); // no member has a slash
    }

    private static SyncDemand read(Kind kind, int count, String entries) {
        SortedSet<String> names = none();
        Matcher entry = ENTRY.matcher(entries);
        int at = 0;
        while (at < entries.length()) {
            entry.region(at, entries.length());
            if (!entry.lookingAt()) {
                return NOBODY;
            }
            String quoted = entry.group(2);
            String name = quoted == null ? entry.group(1) : quoted.replace("\"\"", "\"");
            if (name.equals("*") || name.equals(PLACEHOLDER)) { // with or without quotes
                return anyStandby(kind);
            }
            names.add(name);
            at = entry.end();
            if (at < entries.length() && entries.charAt(at) != ',') {
                return NOBODY;
            }
            if (at == entries.length() - 1) {
                return NOBODY; // nothing after a comma
            }
            at++;
        }
        return names.isEmpty() || count == 0 ? NOBODY : of(kind, count, names);
    }

    @Override
    public String toString() {
        return active() ? text() : names.stream().collect(Collectors.joining(",", "nobody", ""));
    }

    static List<String> texts(Collection<MemberName> names) {
        List<String> texts = new ArrayList<>();
        names.forEach(name -> texts.add(name.value()));
        return texts;
    }
}
