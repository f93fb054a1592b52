package io.kumki.ha.rolling;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.SiteSwitchover;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.Runs;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The leader's choice after each look.
 *
 * <ol>
 *   <li>The standbys restart, so they have raised limits before any primary does.
 *   <li>The leader hands over. With lowered limits it restarts instead, because any successor would
 *       still have the old ones. It also does so if no standby is fit to lead.
 *   <li>The standbys restart for the lowered limits.
 * </ol>
 */
final class RollingOrder {
    private static final String SWITCHOVERS = "switchovers";

    /** A switchover is refused if its candidate lags at that moment. */
    private static final int SWITCHOVER_TRIES = 3;

    /** The time for a restarted standby to become synchronous again. */
    private static final Duration SYNC_WAIT = Duration.ofSeconds(30);

    private RollingOrder() {}

    /** Empty while the leader waits for a synchronous standby. */
    static Optional<ProcedureRun> next(Situation s, ProcedureRun run, JobFacts<String> jobs) {
        List<MemberNeeds> all =
                run.reports().keySet().stream().map(name -> new MemberNeeds(run, name)).toList();
        MemberNeeds leader = new MemberNeeds(run, s.me());
        List<MemberNeeds> standbys =
                all.stream().filter(member -> !member.name().equals(s.me())).toList();
        Optional<MemberNeeds> standby =
                standbys.stream()
                        .filter(member -> member.due() || member.lowers() && !leader.lowers())
                        .min(
                                Comparator.comparing(MemberNeeds::replaysLate)
                                        .thenComparing(member ->
                                                s.cluster().sync().namesStandby(member.name())));
        if (standby.isPresent()) {
            return Optional.of(
                    restart(
                            leader.lowers() ? run : standby.get().expectingLowerLimits(),
                            standby.get().name(),
                            "standby"));
        }
        List<MemberName> successors =
                standbys.stream()
                        .filter(MemberNeeds::canLead)
                        .map(MemberNeeds::name)
                        .filter(name -> s.cluster().member(name).flatMap(Member::unfit).isEmpty())
                        .toList();
        boolean synchronous = SyncKey.syncActive(s);
        boolean canHandOver =
                successors.stream()
                        .anyMatch(name -> !synchronous || s.cluster().sync().namesStandby(name));
        boolean maySync =
                successors.stream()
                        .flatMap(name -> s.cluster().member(name).stream())
                        .anyMatch(member -> !member.tags().nosync());
        if (!canHandOver && maySync && !s.followsRemote() && !jobs.stepTook(s, SYNC_WAIT)) {
            return Optional.empty();
        }
        if (!leader.due() && !leader.lowers()) {
            return Optional.of(run.in(Phase.DONE, summary(s, all)));
        }
        return Optional.of(
                canHandOver && !leader.lowers() && !s.followsRemote()
                        ? switchover(s, run)
                        : restart(leader.expectingLowerLimits(), s.me(), "leader"));
    }

    /**
     * The first switchover keeps the leader in its site, near its clients, if all standbys there
     * can lead. In a single site the usual choice is as good.
     */
    static Optional<Site> siteToStayIn(Situation s, ProcedureRun run) {
        List<Member> standbys = OtherMembers.toAsk(s, Optional.empty());
        List<Member> local =
                standbys.stream().filter(member -> member.site().equals(s.self().site())).toList();
        boolean stays =
                Runs.number(run, SWITCHOVERS) == 1
                        && !local.isEmpty()
                        && local.size() < standbys.size()
                        && local.stream()
                                .allMatch(member ->
                                        new MemberNeeds(run, member.name()).canLead()
                                                && member.unfit().isEmpty()
                                                && !SiteSwitchover.isNeverSynchronous(
                                                        member, s.cluster()));
        return s.self().site().filter(_ -> stays);
    }

    private static ProcedureRun restart(ProcedureRun run, MemberName member, String role) {
        return RollingStep.RESTART.begin(
                run.with(Map.of(RollingStep.MEMBER, member.value())),
                "Restarting the " + role + " " + member);
    }

    private static ProcedureRun switchover(Situation s, ProcedureRun run) {
        long tries = Runs.number(run, SWITCHOVERS);
        if (tries >= (run.waitLimit().givesUp() ? 1 : SWITCHOVER_TRIES)) {
            return run.in(
                    Phase.FAILED,
                    "no standby took over, so "
                            + s.me()
                            + " wasn't restarted. See kumkictl why "
                            + s.me());
        }
        return RollingStep.SWITCHOVER.begin(
                run.with(
                        Map.of(
                                SWITCHOVERS,
                                Long.toString(tries + 1),
                                RollingStep.REQUEST_REVISION,
                                Long.toString(s.cluster().failover().modRevision()))),
                "Switching over from " + s.me());
    }

    private static String summary(Situation s, List<MemberNeeds> all) {
        String restarted =
                all.stream()
                        .filter(MemberNeeds::restarted)
                        .map(member -> member.name().value())
                        .collect(Collectors.joining(", "));
        return restarted.isEmpty()
                ? "No member needed a restart."
                : "Restarted "
                        + restarted
                        + ". The leader is "
                        + s.me()
                        + ", and no restart is pending.";
    }
}
