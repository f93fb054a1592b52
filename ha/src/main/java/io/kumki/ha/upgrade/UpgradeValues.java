package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.UpgradePlans;
import io.kumki.ha.model.Situation;
import java.util.Optional;

/** The values that the steps of an upgrade add to their run. */
public final class UpgradeValues {
    /** By each member's check, with its name appended: {@code on} or {@code off}. */
    public static final String CHECKSUMS = "checksums/";

    /** By the leader, after its server has stopped. */
    public static final String OLD_IDENTIFIER = "old_identifier";

    public static final String OLD_TIMELINE = "old_timeline";
    public static final String OLD_CHECKPOINT = "old_checkpoint";

    /** The leader's job {@link UpgradeJob#CONVERT} writes the following values. */
    public static final String FROM = "from";

    public static final String NEW_IDENTIFIER = "new_identifier";
    public static final String NEW_CHECKPOINT = "new_checkpoint";
    public static final String WAL_KEPT_UNTIL = "wal_kept_until";

    private UpgradeValues() {}

    public static String text(ProcedureRun run, String name) {
        return run.value(name).orElse("");
    }

    public static int number(ProcedureRun run, String name) {
        return run.value(name)
                .filter(text -> text.matches("[0-9]{1,9}"))
                .map(Integer::parseInt)
                .orElse(0);
    }

    public static Lsn lsn(ProcedureRun run, String name) {
        return run.value(name)
                .filter(text -> text.matches("[0-9A-F]{1,7}/[0-9A-F]{1,8}"))
                .map(Lsn::parse)
                .orElse(Lsn.ZERO);
    }

    /** Whether this is the member that runs pg_upgrade. */
    public static boolean converts(Situation s, ProcedureRun run) {
        return text(run, UpgradePlans.LEADER).equals(s.me().value());
    }

    static Optional<MemberName> reserve(ProcedureRun run) {
        return run.reports().keySet().stream()
                .filter(name -> name.value().equals(text(run, UpgradePlans.RESERVE)))
                .findFirst();
    }
}
