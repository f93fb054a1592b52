package io.kumki.ha.history;

import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.RemoteSeen;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;

/** Counts how often this standby leader is seen streaming from the remote. */
public final class RemoteWatch {

    private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(1);

    private RemoteWatch() {}

    public static Optional<RemoteSeen> refresh(Situation s) {
        boolean streams =
                s.iHoldKey()
                        && s.followsRemote()
                        && s.surelyFollowsTarget()
                        && s.server().answer().orElse(null)
                                instanceof LocalServer.Answer.Standby standby
                        && standby.receiver().filter(LocalServer.Receiver::streaming).isPresent();
        if (!streams) {
            return Optional.empty();
        }
        Optional<RemoteSeen> before = s.memory().history().remoteSeen();
        if (before.isEmpty()) {
            return Optional.of(new RemoteSeen(1, s.nowNanos()));
        }
        boolean counts = s.since(before.get().lastNanos()).compareTo(BETWEEN_LOOKS) >= 0;
        return counts && !before.get().proven()
                ? Optional.of(new RemoteSeen(before.get().looks() + 1, s.nowNanos()))
                : before;
    }
}
