package io.kumki.common.background;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class BackgroundTest {

    private final Error noThread = new OutOfMemoryError("unable to create native thread");
    private final Queue<Runnable> queued = new ArrayDeque<>();

    @Test
    void theWorkRunsOnAThreadWithItsName() {
        for (Background background :
                new Background[] {Background.virtual("job"), Background.platform("job")}) {
            assertThat(background.call(() -> Thread.currentThread().getName()).await())
                    .isEqualTo("job");
        }
    }

    @Test
    void anErrorOfTheWorkFailsTheFuture() {
        Future<Void> result =
                new Background(Runnable::run)
                        .run(() -> {
                            throw noThread;
                        });

        assertThat(result.cause()).isSameAs(noThread);
    }

    @Test
    void theResultArrivesThroughTheCompleter() {
        Future<Integer> result = new Background(Runnable::run).call(() -> 7, queued::add);

        assertThat(result.isComplete()).isFalse();
        queued.remove().run();
        assertThat(result.result()).isEqualTo(7);
    }

    @Test
    void workWhoseStartHasFailedNeverRuns() {
        AtomicBoolean ran = new AtomicBoolean();
        Background queuesAndFails =
                new Background(task -> {
                    queued.add(task);
                    throw noThread;
                });

        Future<Void> result = queuesAndFails.run(() -> ran.set(true));
        queued.remove().run();

        assertThat(result.cause()).isSameAs(noThread);
        assertThat(ran).isFalse();
    }
}
