package io.kumki.ctl.members;

import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.ShownRole;
import io.kumki.dcs.cluster.Site;
import java.util.Comparator;
import java.util.Optional;

/** One member with everything the table may show of it. */
record MemberRow(
        int group,
        Member member,
        Optional<ServerAddress> address,
        ShownRole role,
        String state,
        MemberLag lag) {

    /** Members without a site come last. */
    static final Comparator<MemberRow> BY_SITE =
            Comparator.comparing((MemberRow row) -> row.site().isEmpty())
                    .thenComparing(MemberRow::site);

    static MemberRow of(int group, Member member, ClusterView view) {
        ShownRole role = ShownRole.of(member, view, Groups.settings(view));
        String state = role.stateOf(member);
        boolean owner = view.leadership().heldBy(member.name());
        MemberLag lag = owner ? MemberLag.NONE : MemberLag.of(member, view.status());
        return new MemberRow(group, member, ServerAddress.of(member), role, state, lag);
    }

    String name() {
        return member.name().value();
    }

    /** Empty without one. */
    String site() {
        return member.site().map(Site::value).orElse("");
    }

    Object timeline() {
        return member.wal().timeline() == 0 ? "" : member.wal().timeline();
    }

    String archiver() {
        return member.volumes().archiverStuck().map(segment -> "stuck on " + segment).orElse("");
    }

    boolean restartPending() {
        return member.status().restartPending() || !member.status().pendingRestart().isEmpty();
    }

    /** The restart's time, with its version condition if it has one. */
    String scheduledRestart() {
        return member.status()
                .scheduledRestart()
                .map(restart -> restart.schedule() + condition(restart.conditions()))
                .orElse("");
    }

    private static String condition(ScheduledRestart.Conditions conditions) {
        return conditions.postgresVersion().map(v -> " if version < " + v).orElse("");
    }
}
