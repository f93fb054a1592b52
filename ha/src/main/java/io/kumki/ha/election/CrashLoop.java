package io.kumki.ha.election;

import io.kumki.ha.model.Crashes;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;

/** Counts the primary's {@link Crashes}, and tells when they are too many. */
public final class CrashLoop {

    private CrashLoop() {}

    /** What this turn shows. */
    public static Crashes refresh(Situation s) {
        Crashes known = s.memory().leader().crashes();
        if (!counts(s)) {
            return known.with(Optional.empty());
        }
        if (s.server().answer().orElse(null) instanceof LocalServer.Answer.Primary primary) {
            Crashes.Life life =
                    new Crashes.Life(
                            primary.info().postmasterStartTime(), primary.info().memoryStart());
            boolean restarted =
                    known.up()
                            .filter(before -> before.postmaster().equals(life.postmaster()))
                            .filter(before ->
                                    !before.memory().isEmpty() && !life.memory().isEmpty())
                            .filter(before -> !before.memory().equals(life.memory()))
                            .isPresent();
            Crashes counted = restarted ? known.another(s.nowNanos()) : known;
            boolean well = impairment(s).isEmpty() && s.server().health().stall().isEmpty();
            return (well ? counted.withoutHandOverTried() : counted).with(Optional.of(life));
        }
        if (s.server().postmaster() != LocalServer.Postmaster.STOPPED) {
            return known;
        }
        boolean unclean =
                s.server().control().filter(control -> control.state().unclean()).isPresent();
        return known.up().isPresent() && unclean
                ? known.another(s.nowNanos()).with(Optional.empty())
                : known.with(Optional.empty());
    }

    /** Whether a stop would be unplanned: no operation, operator or fence caused it. */
    private static boolean counts(Situation s) {
        return s.iHoldKey()
                && !s.leaseRanOut()
                && !s.paused()
                && !s.endingAsked()
                && s.ongoing().isEmpty()
                && s.memory().leader().stepDown().isEmpty();
    }

    /** How many of them count now. */
    public static int recent(Situation s) {
        Duration window = s.settings().crashLoop().window();
        int recent = 0;
        for (long at : s.memory().leader().crashes().atNanos()) {
            recent += s.since(at).compareTo(window) < 0 ? 1 : 0;
        }
        return recent;
    }

    /** Describes the crash loop; empty if there is none. */
    public static Optional<String> loop(Situation s) {
        int limit = s.settings().crashLoop().crashes();
        int crashes = recent(s);
        return limit > 0 && crashes >= limit
                ? Optional.of(
                        "its server crashed "
                                + crashes
                                + " times within "
                                + s.settings().crashLoop().window().toSeconds()
                                + " s as the primary")
                : Optional.empty();
    }

    /** Why another member should lead, all else being equal. The other members read this. */
    public static Optional<String> impairment(Situation s) {
        return s.server()
                .health()
                .lacksRoom()
                .or(() -> loop(s))
                .or(s.server().health()::standbyCrashes);
    }
}
