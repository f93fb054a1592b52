package io.kumki.ha.rolling;

import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.RoutinePlans;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.Runs;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What a member reported in the last look, as kept in the run's values. */
record MemberNeeds(ProcedureRun run, MemberName name) {
    /** A standby can't start with less than its primary has. */
    private static final List<String> LIMITS =
            List.of(
                    "max_connections",
                    "max_prepared_transactions",
                    "max_locks_per_transaction",
                    "max_worker_processes",
                    "max_wal_senders");

    private enum Field {
        FIRST_START,
        START,
        /** The start before the restart that should apply the lowered limits. */
        START_BEFORE_LOWERING,
        LOWERED,
        PENDING,
        CAN_LEAD,
        REPLAYS_LATE
    }

    /** The run with the facts of the local server, which must answer. */
    ProcedureRun observed(Situation s) {
        String start = start(s).orElseThrow();
        List<String> lowered = new ArrayList<>();
        List<String> others = new ArrayList<>();
        s.server()
                .pendingRestart()
                .forEach((parameter, change) ->
                        (isLowered(parameter, change) ? lowered : others).add(parameter));
        boolean canLead =
                !s.self().tags().nofailover() && s.self().unfit().isEmpty() && !Runs.replaysLate(s);
        return run.with(
                Map.of(
                        key(Field.FIRST_START), run.value(key(Field.FIRST_START)).orElse(start),
                        key(Field.START), start,
                        key(Field.LOWERED), String.join(", ", lowered),
                        key(Field.PENDING), String.join(", ", others),
                        key(Field.CAN_LEAD), Boolean.toString(canLead),
                        key(Field.REPLAYS_LATE), Boolean.toString(Runs.replaysLate(s))));
    }

    private static boolean isLowered(String parameter, ParameterChange change) {
        return LIMITS.contains(parameter)
                && LenientValues.integer(change.newValue()).orElse(Long.MAX_VALUE)
                        < LenientValues.integer(change.oldValue()).orElse(0);
    }

    private static Optional<String> start(Situation s) {
        return s.server().answer().map(answer -> answer.info().postmasterStartTime());
    }

    boolean restartedSinceLook(Situation s) {
        return start(s).filter(now -> !now.equals(get(Field.START))).isPresent();
    }

    /** Whether its server has started since the first look, for any reason. */
    boolean restarted() {
        return !get(Field.START).equals(get(Field.FIRST_START));
    }

    /** Whether it needs a restart for anything but lowered limits. */
    boolean due() {
        boolean all = !run.value(RoutinePlans.PENDING).equals(Optional.of("true"));
        return !restarted() && (all || !get(Field.PENDING).isEmpty());
    }

    boolean lowers() {
        return !get(Field.LOWERED).isEmpty();
    }

    boolean canLead() {
        return Boolean.parseBoolean(get(Field.CAN_LEAD));
    }

    boolean replaysLate() {
        return Boolean.parseBoolean(get(Field.REPLAYS_LATE));
    }

    /** Notes that the next restart must apply the lowered limits. */
    ProcedureRun expectingLowerLimits() {
        return run.with(Map.of(key(Field.START_BEFORE_LOWERING), get(Field.START)));
    }

    /** What a restart should have applied, and didn't. */
    Optional<String> failure() {
        if (restarted() && !get(Field.PENDING).isEmpty()) {
            return Optional.of(
                    name
                            + " has restarted, but a restart is still pending for "
                            + get(Field.PENDING)
                            + ". Its server refused the value, or the value has changed again. See its log");
        }
        return run.value(key(Field.START_BEFORE_LOWERING))
                .filter(before -> lowers() && !before.equals(get(Field.START)))
                .map(_ ->
                        name
                                + " has restarted, but couldn't lower "
                                + get(Field.LOWERED)
                                + ". A standby must first replay the primary's start with that value. For a standby cluster, lower it in the source");
    }

    private String get(Field field) {
        return run.value(key(field)).orElse("");
    }

    private String key(Field field) {
        return name + "/" + field;
    }
}
