package io.kumki.agent.sim;

import io.kumki.ha.Rules;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * A checksum of all decisions over fixed seeds. A change that only moves code leaves it the same.
 */
final class Digest {

    private Digest() {}

    static String of(long from, long seeds, Simulation.Mode mode) {
        return of(from, seeds, mode, Rules::decide);
    }

    static String of(
            long from, long seeds, Simulation.Mode mode, Function<Situation, Decision> rules) {
        Checksum sum = new CRC32C();
        for (long seed = from; seed < from + seeds; seed++) {
            Simulation.run(
                    seed,
                    false,
                    mode,
                    s -> {
                        Decision decision = rules.apply(s);
                        sum.update(text(s, decision).getBytes(StandardCharsets.UTF_8));
                        return decision;
                    });
        }
        return "%08x".formatted(sum.getValue());
    }

    /**
     * The shapes of the memory and the actions may change. Their content shows in later decisions.
     */
    private static String text(Situation s, Decision decision) {
        return s.nowNanos()
                + " "
                + s.me()
                + " "
                + decision.rule()
                + " "
                + decision.reason()
                + " "
                + decision.severity()
                + " "
                + decision.next()
                + decision.actions().stream()
                        .map(action -> action.getClass().getSimpleName())
                        .toList();
    }
}
