package io.kumki.agent.backup;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.ha.LocalServer;
import io.kumki.agent.ha.Situation;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.util.Optional;

/**
 * This member's part in the backups. The leader always has one. The chosen standby has one while it
 * streams; both read that from the standby's member key. Pure.
 *
 * @param takenBy the member that takes the scheduled backups
 */
record Duty(BackupSettings settings, MemberName me, MemberName leader, MemberName takenBy) {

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
            return Optional.of(new Duty(settings, s.me(), s.me(), standby.orElse(s.me())));
        }
        return s.otherLeads() && standby.equals(Optional.of(s.me()))
                ? s.cluster().leader().map(leader -> new Duty(settings, s.me(), leader, s.me()))
                : Optional.empty();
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
        return member.status().state().equals("running")
                && member.wal().replicationState().equals(Optional.of("streaming"));
    }
}
