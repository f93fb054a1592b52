package io.kumki.dcs.cluster;

import java.util.Collection;
import java.util.List;
import java.util.Locale;

/**
 * The {@code application_name} of a standby. PostgreSQL keeps 63 bytes of it and replaces all but
 * printable ASCII. It doesn't do that to the names in {@code synchronous_standby_names}.
 */
public final class ApplicationNames {

    private static final int MAX_LENGTH = 63;

    private ApplicationNames() {}

    /** A member's name in a form that PostgreSQL leaves unchanged. */
    public static String of(String member) {
        StringBuilder name = new StringBuilder();
        for (int i = 0; i < member.length(); i++) {
            char c = member.charAt(i);
            if (c >= ' ' && c <= '~') {
                name.append(c);
            } else {
                name.append(String.format(Locale.ROOT, "u%04d", (int) c));
            }
        }
        return name.substring(0, Math.min(name.length(), MAX_LENGTH));
    }

    /** The name at another cluster's server. It always has a slash, which no member's name has. */
    public static String atRemote(String scope, String member) {
        String site = of(scope);
        return of(site.substring(0, Math.min(site.length(), MAX_LENGTH - 1)) + "/" + member);
    }

    /** Whether PostgreSQL takes a standby of this name for the member. It ignores case. */
    public static boolean same(MemberName member, String name) {
        return of(member.value()).equalsIgnoreCase(of(name));
    }

    /** One sentence for each group of members that PostgreSQL can't tell apart. */
    public static List<String> clashes(Collection<MemberName> members) {
        return members.stream()
                .map(one ->
                        members.stream()
                                .map(MemberName::value)
                                .filter(other -> same(one, other))
                                .toList())
                .filter(group -> group.size() > 1)
                .distinct()
                .map(group ->
                        "the names "
                                + String.join(" and ", group)
                                + " are equal in their first 63 bytes, ignoring case, so these members share a slot and can't be synchronous")
                .toList();
    }
}
