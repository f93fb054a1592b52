package io.kumki.agent.features.pooler;

import io.kumki.common.sql.Sql;
import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The server that a port leads to. */
record Target(MemberName member, HostPort address) {

    /** The host is written to PgBouncer's file, so it may have only these characters. */
    private static final Pattern URL =
            Pattern.compile("[a-z]+://(?:[^/]*@)?([\\w.:%\\[\\]-]+)(?:[/?].*)?");

    /** Empty if the member has published no usable address. */
    static Optional<Target> of(Member member) {
        return member.addresses()
                .connUrl()
                .map(URL::matcher)
                .filter(Matcher::matches)
                .flatMap(url -> HostPort.parse(url.group(1), 5432))
                .map(address -> new Target(member.name(), address));
    }

    /** The first line of the file with {@link #databases}. */
    String heading() {
        return "; " + URLEncoder.encode(member.value(), StandardCharsets.UTF_8) + "\n";
    }

    /** PgBouncer's section. The database for logins needs a line of its own. */
    String databases(String forLogins) {
        String server =
                " = host=%s port=%s auth_user=%s\n"
                        .formatted(address.host(), address.port(), LoginRole.NAME);
        return "[databases]\n"
                + (forLogins.matches("\\w+") ? forLogins : Sql.identifier(forLogins))
                + server
                + "*"
                + server;
    }
}
