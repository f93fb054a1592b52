package io.kumki.agent.node;

import io.kumki.agent.lease.Guard;
import io.kumki.agent.peers.Peers;
import io.kumki.agent.postgres.PostgresServer;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.ClusterStore;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * What a loop is made of.
 *
 * @param scope the cluster's name
 * @param decide the rules
 * @param onExit called once, on the loop's context, when this process should end
 */
public record LoopParts(
        String scope,
        ConfigurationSource config,
        ClusterStore store,
        PostgresServer server,
        Peers peers,
        Guard guard,
        LoopClock clock,
        Function<Situation, Decision> decide,
        Consumer<Action.Exit> onExit) {}
