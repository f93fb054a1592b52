package io.kumki.ha.lifecycle;

import io.kumki.ha.history.RemoteSource;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LifecycleMemory.BootstrapStage;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.sync.SyncPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** This member won the right to create the cluster. */
public final class BootstrapRules {

    private BootstrapRules() {}

    public static Optional<Decision> decide(Situation s) {
        boolean undone =
                s.memory().lifecycle().bootstrap() instanceof BootstrapStage.Won
                        || s.memory().lifecycle().bootstrap() instanceof BootstrapStage.Created;
        if (undone && s.endingAsked()) {
            return Optional.of(ends(s));
        }
        return switch (s.memory().lifecycle().bootstrap()) {
            case BootstrapStage.None() -> Optional.empty();
            case BootstrapStage.Won() -> Optional.of(create(s));
            case BootstrapStage.Created() -> Optional.of(finish(s));
            case BootstrapStage.Ready() -> Optional.of(takeLeadership(s));
            case BootstrapStage.Failed(String reason) -> Optional.of(discard(s, reason));
            case BootstrapStage.Discarded(String reason) ->
                    Optional.of(
                            Decision.of(
                                    "bootstrap.gives-up",
                                    reason,
                                    s.memory(),
                                    new Action.CancelBootstrap(),
                                    new Action.Exit(
                                            "Failed to bootstrap cluster: " + reason,
                                            s.endingAsked()
                                                    ? Action.ExitKind.ASKED_FOR
                                                    : Action.ExitKind.FATAL)));
        };
    }

    /** What is half made is discarded, so that another member can begin again. */
    private static Decision ends(Situation s) {
        String why = "the agent was asked to end while it created the cluster";
        return s.ongoing().isPresent()
                ? Decision.of(
                                "bootstrap.is-broken-off",
                                why,
                                s.memory(),
                                new Action.CancelOperation())
                        .after(Duration.ofMillis(200))
                : Decision.of(
                                "bootstrap.is-not-gone-on-with",
                                why,
                                s.memory()
                                        .inLifecycle(it ->
                                                it.withBootstrap(new BootstrapStage.Failed(why))))
                        .atOnce();
    }

    private static Decision create(Situation s) {
        if (s.self().unfit().isPresent() && s.ongoing().isEmpty()) {
            return Decision.of("bootstrap.unfit-waits", s.self().unfit().get(), s.memory())
                    .after(Duration.ofMillis(200));
        }
        if (s.ongoing().isPresent()) {
            return Decision.of(
                    "bootstrap.under-way", "the cluster is being created here", s.memory());
        }
        if (s.followsRemote()) {
            StandbyTarget remote =
                    RemoteSource.target(s.self(), s.settings().standbyCluster().get());
            return Decision.of(
                    "bootstrap.clones-remote",
                    "this member won the race to create the standby cluster; copying from "
                            + remote.described(),
                    s.memory(),
                    new Action.Start(new Operation.CloneRemote(remote)));
        }
        return Decision.of(
                "bootstrap.creates-cluster",
                "this member won the race to create the cluster",
                s.memory(),
                new Action.Start(new Operation.Bootstrap()));
    }

    private static Decision finish(Situation s) {
        if (s.ongoing().isPresent()) {
            return Decision.of(
                    "bootstrap.finishing",
                    "users are being created and scripts are running",
                    s.memory());
        }
        return Decision.of(
                "bootstrap.finishes",
                "the new server is running; creating users and running scripts",
                s.memory(),
                new Action.Start(new Operation.FinishBootstrap()));
    }

    private static Decision takeLeadership(Situation s) {
        if (s.server().postmaster() == LocalServer.Postmaster.STOPPED) {
            String why = "the new server ended before the cluster was complete";
            return Decision.of(
                            "bootstrap.lost-its-server",
                            why,
                            s.memory()
                                    .inLifecycle(
                                            it -> it.withBootstrap(new BootstrapStage.Failed(why))))
                    .atOnce();
        }
        boolean standbyCluster = s.followsRemote();
        boolean serves = standbyCluster ? s.server().standby() : s.server().primary();
        if (s.server().control().isEmpty() || !serves) {
            return Decision.of(
                            "bootstrap.waits-for-server",
                            "the new server doesn't answer as a "
                                    + (standbyCluster ? "standby" : "primary")
                                    + " yet",
                            s.memory())
                    .after(Duration.ofMillis(100));
        }
        List<Action> steps = new ArrayList<>();
        if (!standbyCluster) { // applies to the first commit of a client
            SyncPlan.namesBeforePromotion(s)
                    .ifPresent(names -> steps.add(new Action.SetSyncNames(Optional.of(names))));
        }
        steps.add(
                new Action.RecordIdentifier(s.server().control().get().systemIdentifier(), false));
        steps.add(new Action.WriteOwnConfig());
        steps.add(new Action.TakeLeadAfterBootstrap());
        return new Decision(
                "bootstrap.takes-lead",
                "the new cluster is complete",
                steps,
                s.memory().inLifecycle(it -> it.withBootstrap(new BootstrapStage.None())),
                new Decision.Next.AtOnce());
    }

    private static Decision discard(Situation s, String reason) {
        if (s.ongoing().isPresent()) {
            return Decision.of("bootstrap.discarding", reason, s.memory());
        }
        return Decision.of(
                "bootstrap.discards",
                reason,
                s.memory(),
                new Action.Start(new Operation.DiscardBootstrap()));
    }
}
