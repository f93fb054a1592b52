package io.kumki.agent.features.roles;

import static io.kumki.ha.Situations.leader;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.time.StoppedClock;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.Operation;
import io.kumki.restapi.Balancers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BalancerDrainTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration ASKED = Duration.ofSeconds(2);

    private final StoppedClock clock = new StoppedClock();
    private final Promise<Void> requests = Promise.promise();
    private final BalancerDrain drain = new BalancerDrain(clock, (_, _) -> requests.future());

    @Test
    void aStopDoesNotWaitForABalancerThatIsGone() {
        admits("a");
        pass(6000);

        assertThat(drain.next()).isEmpty();
        assertThat(drain.beforePlannedStop(LIMIT).succeeded()).isTrue();
    }

    @Test
    void aFailedPrimaryDoesNotWait() {
        admits("a");
        drain.admit(new Balancers.Check("b", ASKED, false), false);

        assertThat(drain.beforePlannedStop(LIMIT).succeeded()).isTrue();
    }

    @Test
    void aStopContinuesWhenEveryBalancerHasDrained() {
        admits("a");
        admits("b");
        Future<Void> stop = drain.beforePlannedStop(LIMIT);

        reportDrained("a");
        assertThat(admits("b")).isFalse();
        assertThat(stop.isComplete()).isFalse();
        reportDrained("b");
        assertThat(stop.succeeded()).isTrue();
    }

    @Test
    void aStopContinuesWhenEveryBalancerWasRefusedAndTheRequestsHaveEnded() {
        admits("a");
        admits("b");
        requests.complete();
        Future<Void> stop = drain.beforePlannedStop(LIMIT);

        admits("a");
        pass(10);
        pass(10);
        assertThat(stop.isComplete()).as("while b may open connections").isFalse();
        admits("b");
        pass(10);
        pass(10);
        assertThat(stop.succeeded()).isTrue();
    }

    /** Balancers without a name can't be told apart, so another one may still open connections. */
    @ParameterizedTest
    @CsvSource({"a, running", "a, unknown", "'', ended"})
    void otherwiseOpenSessionsGetTheTimeThatTheirBalancerAskedFor(String name, String state) {
        admits(name);
        switch (state) {
            case "ended" -> requests.complete();
            case "unknown" -> requests.fail("no login");
            default -> {}
        }
        Future<Void> stop = drain.beforePlannedStop(LIMIT);
        admits(name);

        pass(10);
        pass(1989);
        assertThat(stop.isComplete()).isFalse();
        pass(1);
        assertThat(stop.succeeded()).isTrue();
    }

    @Test
    void connectionsWaitFromTheDrainUntilTheRestartedServerAdmitsClients() {
        drain.afterTurn(leader().doing(new Operation.Restart(LIMIT)).get());
        assertThat(admits("a")).as("during the checkpoint").isTrue();
        drain.beforePlannedStop(LIMIT);

        drain.afterTurn(leader().at(clock.nanos - 1).get());
        assertThat(admits("a")).as("after an older turn").isFalse();
        drain.afterTurn(leader().doing(new Operation.Restart(LIMIT)).get());
        assertThat(admits("a")).isFalse();
        drain.afterTurn(leader().mute(Postmaster.STARTING).get());
        assertThat(admits("a")).isFalse();
        drain.afterTurn(leader().clientsHeldOff().get());
        assertThat(admits("a")).isFalse();
        drain.afterTurn(leader().mute(Postmaster.RUNNING).get());
        assertThat(admits("a")).as("even if the server is too busy to answer its agent").isTrue();
    }

    @Test
    void aHoldEndsWithItsReleaseOrWithoutRenewal() {
        drain.keepHeld("upgrade");
        drain.afterTurn(leader().get());
        assertThat(admits("a")).isFalse();
        drain.release("upgrade");
        assertThat(admits("a")).isTrue();

        drain.keepHeld("upgrade");
        pass(61_000);
        drain.afterTurn(leader().get());
        assertThat(admits("a")).isTrue();
    }

    private boolean admits(String balancer) {
        return drain.admit(new Balancers.Check(balancer, ASKED, false), true);
    }

    private void reportDrained(String balancer) {
        drain.admit(new Balancers.Check(balancer, ASKED, true), true);
        pass(20);
    }

    private void pass(long millis) {
        clock.nanos += Duration.ofMillis(millis).toNanos();
        clock.due.run();
    }
}
