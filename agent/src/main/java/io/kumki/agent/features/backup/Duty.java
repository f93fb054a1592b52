package io.kumki.agent.features.backup;

import io.kumki.agent.config.BackupSettings;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/**
 * This member's part in the backups. The leader always has one. The chosen standby has one while it
 * streams; both read that from the standby's member key. Pure.
 *
 * @param takenBy the member that takes the scheduled backups
 * @param timeline the primary's
 * @param keepsAll whether no backup may expire, because the operator may repeat a restore, or undo
 *     an upgrade
 * @param formerIdentifier the system identifier before a major upgrade or its undo
 */
record Duty(
        BackupSettings settings,
        MemberName me,
        MemberName leader,
        MemberName takenBy,
        int timeline,
        boolean keepsAll,
        Optional<String> formerIdentifier) {

    /** After a restore was requested, also one that failed or was undone. */
    private static final Duration SECOND_CHANCE = Duration.ofDays(1);

    /** Empty if this member can't begin a backup now. */
    static Optional<Duty> of(BackupSettings settings, Situation s) {
        if (mustStop(s) || s.settings().standbyCluster().isPresent()) {
            return Optional.empty();
        }
        Optional<MemberName> standby =
                settings.standby()
                        .map(MemberName::new)
                        .flatMap(s.cluster()::member)
                        .filter(Duty::streams)
                        .map(Member::name);
        if (s.iHoldKey() && s.server().primary()) {
            return Optional.of(
                    new Duty(
                            settings,
                            s.me(),
                            s.me(),
                            standby.orElse(s.me()),
                            s.timeline(),
                            keepsAll(s),
                            s.cluster().upgrade().map(MajorUpgrade::replacedIdentifier)));
        }
        return s.otherLeads() && standby.equals(Optional.of(s.me()))
                ? s.cluster()
                        .leaderMember()
                        .filter(leader -> leader.wal().timeline() > 0)
                        .map(leader ->
                                new Duty(
                                        settings,
                                        s.me(),
                                        leader.name(),
                                        s.me(),
                                        leader.wal().timeline(),
                                        keepsAll(s),
                                        s.cluster()
                                                .upgrade()
                                                .map(MajorUpgrade::replacedIdentifier)))
                : Optional.empty();
    }

    /** The restore of an earlier cluster with this name can't be confirmed, so it doesn't count. */
    private static boolean keepsAll(Situation s) {
        RestoreState stored = s.cluster().restore();
        return s.cluster().upgrade().filter(MajorUpgrade::unconfirmed).isPresent()
                || recoveredLately(s.cluster().history(), s.timeline(), s.wallClock())
                || keepsAll(
                        new RestoreState(
                                stored.currentOf(s.cluster().systemIdentifier()),
                                stored.request(),
                                stored.modRevision()),
                        s.wallClock());
    }

    /** The first backup after a recovery begins before its leader has read the new history. */
    static boolean recoveredLately(TimelineHistory history, int timeline, Instant now) {
        return timeline > 1 && history.entries().isEmpty()
                || history.entries().stream()
                        .filter(TimelineHistory.Entry::endedByRecovery)
                        .flatMap(entry -> entry.time().stream())
                        .anyMatch(time -> isAfter(time, now.minus(SECOND_CHANCE)));
    }

    private static boolean isAfter(String time, Instant limit) {
        try {
            return OffsetDateTime.parse(time).toInstant().isAfter(limit);
        } catch (DateTimeParseException _) {
            return false; // no agent wrote it
        }
    }

    static boolean keepsAll(RestoreState restore, Instant now) {
        // the number of a request is its time
        long recent = now.minus(SECOND_CHANCE).toEpochMilli();
        return restore.request().filter(request -> request.number() > recent).isPresent()
                || restore.current()
                        .filter(made ->
                                made.stage() != RestoreState.Stage.CONFIRMED
                                        || made.number() > recent)
                        .isPresent();
    }

    /** A slow answer of etcd or of the busy server is no reason to lose hours of work. */
    boolean isOver(Situation s) {
        return mustStop(s) || !s.cluster().leader().orElse(leader).equals(leader);
    }

    boolean leads() {
        return me.equals(leader);
    }

    boolean takesBackups() {
        return me.equals(takenBy);
    }

    PgBackRest.Source source() {
        return leads() ? PgBackRest.Source.PRIMARY : PgBackRest.Source.STANDBY;
    }

    private static boolean mustStop(Situation s) {
        return s.endingAsked() || s.server().postmaster() == LocalServer.Postmaster.STOPPED;
    }

    private static boolean streams(Member member) {
        return member.status().running() && member.streams();
    }
}
