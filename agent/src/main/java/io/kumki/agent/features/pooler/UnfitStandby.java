package io.kumki.agent.features.pooler;

import io.kumki.dcs.cluster.NoReaders;
import io.kumki.ha.model.Situation;
import io.kumki.ha.standby.Readers;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Decides when the port to the local server closes, because that server gets no readers. */
final class UnfitStandby {

    /** Closing ends all sessions, so it waits out a switchover or the start of an agent. */
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private OptionalLong sinceNanos = OptionalLong.empty();
    private boolean closesPort;

    void observe(Situation s) {
        Optional<NoReaders> refusal = Readers.refusal(s);
        if (refusal.isEmpty()) {
            sinceNanos = OptionalLong.empty();
            closesPort = false;
            return;
        }
        long since = sinceNanos.orElse(s.nowNanos());
        sinceNanos = OptionalLong.of(since);
        closesPort = refusal.get() == NoReaders.DIVERGED || s.since(since).compareTo(PATIENCE) >= 0;
    }

    boolean closesPort() {
        return closesPort;
    }
}
