package io.kumki.agent.features.roles;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.time.VertxClock;
import io.kumki.dcs.cluster.MemberName;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RoleAnnouncerTest {

    private final Vertx vertx = Vertx.vertx();
    private final Listener first = new Listener();
    private final Listener second = new Listener();
    private final VertxClock clock = new VertxClock(vertx, vertx.getOrCreateContext());
    private final RoleAnnouncer announcer =
            new RoleAnnouncer(
                    List.of(first, second),
                    new BalancerDrain(clock, (_, _) -> Future.succeededFuture()),
                    clock);

    private static final class Listener implements RoleListener {
        final List<String> calls = new CopyOnWriteArrayList<>();
        Supplier<Future<Void>> answer = Future::succeededFuture;

        @Override
        public Future<Void> beforePlannedStop(Duration limit) {
            calls.add("stop");
            return answer.get();
        }

        @Override
        public Future<Void> primaryChanged(MemberName primary) {
            calls.add(primary.value());
            return answer.get();
        }
    }

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void aCallIsRepeatedUntilItSucceeds() {
        first.answer =
                () -> {
                    throw new IllegalStateException("down");
                };
        announcer.afterTurn(standby().get());
        first.answer = Future::succeededFuture;
        announcer.afterTurn(standby().get());
        announcer.afterTurn(standby().get());

        assertThat(first.calls).containsExactly("n1", "n1");
        assertThat(second.calls).containsExactly("n1");
    }

    @Test
    void aStandbyWithTheLeaderKeyIsNotAnnounced() throws InterruptedException {
        announcer.afterTurn(standby().held("n3").get());
        announcer.afterTurn(standby().held("n2").get());
        announcer.beforePlannedStop(Duration.ofSeconds(10));

        assertThat(first.calls).isEmpty();
    }

    @Test
    void aListenerThatHangsBlocksNeitherTheStopNorTheOthers() throws InterruptedException {
        announcer.afterTurn(leader().get());
        first.answer = () -> Promise.<Void>promise().future();

        announcer.beforePlannedStop(Duration.ofMillis(50));
        Awaitility.await().until(() -> second.calls.contains("stop"));
        announcer.afterTurn(leader().get());

        assertThat(second.calls).containsExactly("n1", "stop", "n1");
    }
}
