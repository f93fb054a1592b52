package io.kumki.agent.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.lease.Guard;
import io.kumki.agent.peers.Peers;
import io.kumki.agent.postgres.PostgresServer;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.Upstream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What may not hold a turn up, nor break it off. */
@Timeout(10)
public class ActionPerformerTest {

    private static final MemberName ME = new MemberName("n1");

    /** Answers what it is given; any other call is a mistake of the test. */
    public static <T> T answering(Class<T> type, Map<String, Object> answers) {
        Object proxy =
                Proxy.newProxyInstance(
                        ActionPerformerTest.class.getClassLoader(),
                        new Class<?>[] {type},
                        (_, method, _) ->
                                Optional.ofNullable(answers.get(method.getName()))
                                        .orElseThrow(() ->
                                                new UnsupportedOperationException(
                                                        method.getName())));
        return type.cast(proxy);
    }

    private static ActionPerformer performer(Map<String, Object> serverAnswers) {
        return performer(answering(PostgresServer.class, serverAnswers), false);
    }

    private static ActionPerformer performer(PostgresServer server, boolean paused) {
        LoopParts parts =
                new LoopParts(
                        "main",
                        answering(
                                ConfigurationSource.class,
                                Map.of(
                                        "initialSettings",
                                        ClusterSettings.of(Map.of("pause", paused)))),
                        answering(ClusterStore.class, Map.of()),
                        server,
                        answering(Peers.class, Map.of()),
                        Guard.NONE,
                        new Now(),
                        s -> Decision.of("none", "", s.memory()),
                        _ -> {});
        Commitments own = noCommitments(parts);
        return new ActionPerformer(ME, parts, own, new Knowledge(parts, own), () -> {});
    }

    static Commitments noCommitments(LoopParts parts) {
        return Commitments.none(
                ME,
                parts.store(),
                new OperationRunner(
                        parts.server(), parts.config(), parts.clock(), () -> {}, (_, _) -> {}),
                parts.clock());
    }

    record Now() implements LoopClock {
        @Override
        public long nanos() {
            return System.nanoTime();
        }

        @Override
        public Instant wall() {
            return Instant.EPOCH;
        }

        @Override
        public Timer schedule(Duration delay, Runnable task) {
            return () -> {};
        }

        @Override
        public void execute(Runnable task) {
            task.run();
        }
    }

    private static Situation situation() {
        return PlainSituation.of(
                PlainSelf.named(ME),
                ClusterView.EMPTY,
                ClusterSettings.DEFAULT,
                PlainSituation.NO_SERVER,
                0,
                Instant.EPOCH);
    }

    @Test
    void aSlotThatCannotBeChangedDoesNotHoldTheTurnUp() {
        ActionPerformer performer =
                performer(Map.of("reconcileSlots", Promise.<Void>promise().future()));

        Future<ActionPerformer.Outcome> outcome =
                performer.perform(
                        new Action.ReconcileSlots(List.of(new SlotChange.Create("n2"))),
                        situation());

        assertThat(outcome.succeeded()).isTrue();
    }

    @Test
    void aHistoryThatCannotBeReadIsNotTheStoresSilence() {
        ActionPerformer performer =
                performer(Map.of("history", Future.failedFuture(new IOException("no such file"))));

        Future<ActionPerformer.Outcome> outcome =
                performer.perform(new Action.PublishHistory(7), situation());

        assertThat(outcome.result()).isInstanceOf(ActionPerformer.Outcome.Refused.class);
    }

    @ParameterizedTest
    @CsvSource({"true, false, true", "true, true, false", "false, false, false"})
    void aRestartedPrimaryProvesItsLeaseAtTheLastMoment(
            boolean primary, boolean paused, boolean barred) {
        Operation restart = new Operation.Restart(Duration.ofSeconds(9));
        assertThat(barred(restart, stopped(primary), paused)).isEqualTo(barred);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRewindIsBarredInMaintenanceMode(boolean paused) {
        Operation rewind =
                new Operation.Rewind(
                        new Upstream(Optional.empty(), "n2", 5432, "postgres", Optional.empty()));
        assertThat(barred(rewind, stopped(true), paused)).isEqualTo(paused);
    }

    @ParameterizedTest
    @CsvSource({
        "REPLACE, true",
        "REPLACE_LAST_STANDBY, true",
        "REINITIALIZE, false",
        "FILL, false"
    })
    void onlyAnAutomaticCopyOverOldDataIsBarredInMaintenanceMode(
            ClonePurpose purpose, boolean barred) {
        Operation copy = new Operation.Clone(Optional.empty(), Optional.empty(), false, purpose);
        assertThat(copy.discardsDataUnasked()).isEqualTo(barred);
    }

    private static boolean barred(Operation operation, LocalServer local, boolean paused) {
        List<Cancellation> asked = new ArrayList<>();
        Object server =
                Proxy.newProxyInstance(
                        ActionPerformerTest.class.getClassLoader(),
                        new Class<?>[] {PostgresServer.class},
                        (_, _, arguments) -> {
                            asked.add((Cancellation) arguments[1]);
                            return Promise.<OperationResult>promise().future();
                        });
        Situation s =
                PlainSituation.of(
                        PlainSelf.named(ME),
                        ClusterView.EMPTY,
                        ClusterSettings.DEFAULT,
                        local,
                        0,
                        Instant.EPOCH);

        performer((PostgresServer) server, paused).perform(new Action.Start(operation), s);

        return asked.getFirst().lostGround().isPresent();
    }

    private static LocalServer stopped(boolean primary) {
        LocalServer.ControlData control =
                new LocalServer.ControlData(
                        "7000000000000000001",
                        LocalServer.ClusterState.SHUT_DOWN,
                        1,
                        Lsn.ZERO,
                        Lsn.ZERO,
                        0,
                        !primary,
                        false,
                        false,
                        true,
                        false,
                        false,
                        false);
        return new LocalServer(
                new LocalServer.DataDirectory.Initialized(control),
                LocalServer.Postmaster.STOPPED,
                Optional.empty(),
                new TreeMap<>());
    }
}
