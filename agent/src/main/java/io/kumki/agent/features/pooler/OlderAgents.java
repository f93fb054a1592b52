package io.kumki.agent.features.pooler;

import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/**
 * Finds out on the leader whether any member's pooler knows only {@link
 * LoginFunction#IN_OWN_SCHEMA}. On the loop's context.
 */
final class OlderAgents {

    enum Found {
        UNKNOWN,
        NONE,
        SOME
    }

    /** The limit of a question, and the shortest time between two. */
    private static final Duration INTERVAL = Duration.ofSeconds(3);

    private final Pooler.Parts parts;
    private Found found = Found.UNKNOWN;
    private long nextNanos;

    OlderAgents(Pooler.Parts parts) {
        this.parts = parts;
        this.nextNanos = parts.clock().nanos();
    }

    /** Returns the last result, and asks again if that is due. */
    Found check(Situation s) {
        if (!s.leads()) {
            found = Found.UNKNOWN;
        } else if (s.nowNanos() - nextNanos >= 0) {
            nextNanos = s.nowNanos() + INTERVAL.toNanos();
            List<Future<Boolean>> answers =
                    s.cluster().members().values().stream()
                            .filter(member -> !member.name().equals(s.me()))
                            .map(member -> parts.peers().runsOlderPooler(member, INTERVAL))
                            .toList();
            Future.join(answers).onComplete(_ -> parts.clock().execute(() -> answered(answers)));
        }
        return found;
    }

    private void answered(List<Future<Boolean>> answers) {
        if (answers.stream().anyMatch(answer -> answer.succeeded() && answer.result())) {
            found = Found.SOME;
        } else if (answers.stream().allMatch(Future::succeeded)) {
            found = Found.NONE;
        }
    }
}
