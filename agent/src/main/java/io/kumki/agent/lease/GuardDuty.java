package io.kumki.agent.lease;

import io.kumki.ha.fencing.ShortLeaseRules;
import io.kumki.ha.model.Situation;
import java.util.OptionalLong;

/** Gives the lease's guard its orders. */
public final class GuardDuty {

    private GuardDuty() {}

    /**
     * The deadline is written before anything that it covers. No server is promoted while etcd is
     * silent, so one that can't write needs no guard then.
     */
    public static void tell(Guard guard, Situation s) {
        OptionalLong until = s.lease().leaderUntilNanos();
        guard.timing(s.settings().timing());
        ShortLeaseRules.beats(s).ifPresent(guard.shortLease()::beat);
        guard.shortLease().waive(ShortLeaseRules.waivedUntil(s));
        if (isLeftToOperator(s)
                || !s.couldWrite() && (until.isEmpty() || s.etcdSilent() || guard.failing())) {
            guard.idle();
        } else if (until.isPresent()) {
            if (s.couldWrite() || s.settings().standbyCluster().isEmpty()) {
                guard.armed(until.getAsLong(), s.settings().timing());
            } else {
                guard.armedAsReader(until.getAsLong(), s.settings().timing());
            }
        }
    }

    /** The agent ends in good order: a server that may still write keeps its guard. */
    public static void end(Guard guard, Situation s) {
        if (isLeftToOperator(s) || !s.couldWrite()) {
            guard.end();
        }
    }

    /** Maintenance mode doesn't release a primary that the standbys may have replaced before. */
    private static boolean isLeftToOperator(Situation s) {
        return s.paused() && (s.iHoldKey() || !s.machines().cutOff());
    }
}
