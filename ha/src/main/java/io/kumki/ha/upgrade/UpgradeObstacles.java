package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What keeps a member from an upgrade, as far as the loop can see. */
final class UpgradeObstacles {
    private UpgradeObstacles() {}

    static Optional<String> of(Situation s, UpgradeFacts facts, ProcedureRun run) {
        if (facts.disk().barsStart()) {
            return Optional.of("an earlier upgrade hasn't ended here. See kumkictl why");
        }
        if (!s.server().pendingRestart().isEmpty()) {
            return Optional.of(
                    s.server().pendingRestart().keySet()
                            + " wait for a restart. Run kumkictl restart --rolling first");
        }
        if (UpgradeValues.converts(s, run)) {
            return s.iHoldKey() && s.server().running()
                    ? absentMembers(s)
                    : Optional.of("it no longer runs the primary. Try again");
        }
        if (!s.server().running()) {
            return Optional.of("its server isn't running. See kumkictl why");
        }
        // a server that is too busy for one answer is asked again by the job
        if (!(s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby)) {
            return Optional.empty();
        }
        if (standby.receiver().filter(LocalServer.Receiver::streaming).isEmpty()) {
            return Optional.of(
                    "its server doesn't stream, so it wouldn't get the primary's last WAL. See kumkictl why");
        }
        return standby.delayed() || standby.replayPaused()
                ? Optional.of(
                        "its replay is delayed or paused. Remove recovery_min_apply_delay for the upgrade")
                : Optional.empty();
    }

    /**
     * Each standby gets the leader's control file over its own pages. The member that reports last
     * sees the values of all.
     */
    static JobResult withChecksumsCompared(ProcedureRun run, JobResult check) {
        ProcedureRun known = run.with(check.values());
        List<String> on = withChecksums(known, "on");
        List<String> off = withChecksums(known, "off");
        return on.isEmpty() || off.isEmpty()
                ? check
                : new JobResult(
                        false,
                        (check.ok() ? "" : check.text() + "\n")
                                + "data checksums are enabled on "
                                + on
                                + ", but not on "
                                + off
                                + ". Stop each member without them, and run pg_checksums --enable there",
                        check.values());
    }

    private static List<String> withChecksums(ProcedureRun run, String state) {
        return run.values().entrySet().stream()
                .filter(value ->
                        value.getKey().startsWith(UpgradeValues.CHECKSUMS)
                                && value.getValue().equals(state))
                .map(value -> value.getKey().substring(UpgradeValues.CHECKSUMS.length()))
                .toList();
    }

    private static Optional<String> absentMembers(Situation s) {
        List<String> absent = new ArrayList<>(s.cluster().status().retainSlots());
        s.cluster().members().keySet().forEach(name -> absent.remove(SlotNames.of(name)));
        return absent.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "the members "
                                + absent
                                + " are down, and would need a new base backup. Start them, or wait for member_slots_ttl if they are gone permanently");
    }
}
