package io.kumki.agent.ha;

import java.time.Duration;
import java.util.Optional;

/**
 * How often in a row this standby leader was seen streaming from the remote. One observation proves
 * nothing, because PostgreSQL briefly reports "streaming" before a refusal too.
 *
 * @param lastNanos when it was seen last
 */
public record RemoteSeen(int looks, long lastNanos) {

    private static final int PROOF = 3;
    private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(1);

    static Optional<RemoteSeen> refresh(Situation s) {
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
        boolean counts = s.since(before.get().lastNanos).compareTo(BETWEEN_LOOKS) >= 0;
        return counts && before.get().looks < PROOF
                ? Optional.of(new RemoteSeen(before.get().looks + 1, s.nowNanos()))
                : before;
    }

    boolean proven() {
        return looks >= PROOF;
    }
}
