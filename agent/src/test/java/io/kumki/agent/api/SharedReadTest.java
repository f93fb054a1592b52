package io.kumki.agent.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SharedReadTest {
    private final List<Promise<String>> started = new ArrayList<>();
    private final SharedRead<String> shared = new SharedRead<>(() -> Future.future(started::add));

    @Test
    void laterCallersShareOneFreshRead() {
        List<Future<String>> answers = List.of(shared.read(), shared.read(), shared.read());
        assertThat(started).hasSize(1);

        started.get(0).complete("old");
        started.get(1).complete("new");

        assertThat(answers).map(Future::result).containsExactly("old", "new", "new");
        assertThat(started).hasSize(2);
    }

    @Test
    void aFailureEndsTheWaitAndTheNextCallerTriesAgain() {
        List<Future<String>> answers = List.of(shared.read(), shared.read());

        started.getFirst().fail("no answer");

        assertThat(answers).allMatch(Future::failed);
        assertThat(shared.read().isComplete()).isFalse();
        assertThat(started).hasSize(2);
    }
}
