package io.kumki.agent.features.citus;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.roles.RoleListener;
import io.kumki.agent.node.Companion;
import io.kumki.dcs.GroupStore;
import io.kumki.dcs.cluster.Member;
import io.kumki.restapi.CitusEvent;
import io.kumki.restapi.CitusStatus;
import io.vertx.core.Future;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Supplier;

/** The Citus duties of one node. They accompany the loop and never influence which member leads. */
public sealed interface CitusNode extends Companion, RoleListener
        permits CoordinatorNode, WorkerNode {

    /** The coordinator's group number. */
    int COORDINATOR = 0;

    /** Sends an event to a member's REST API; fails unless it answers 200 in time. */
    @FunctionalInterface
    interface Messenger {
        Future<Void> send(Member member, CitusEvent event, Duration limit);
    }

    static CitusNode of(
            CitusSettings settings,
            Supplier<PostgresConfig> config,
            GroupStore store,
            Messenger messenger) {
        CitusDatabase database = new CitusDatabase(settings.database(), config);
        return settings.group() == COORDINATOR
                ? new CoordinatorNode(database, store)
                : new WorkerNode(settings.group(), database, store, messenger);
    }

    /** Creates the database and the extension on a new cluster's primary. Blocks. */
    void created() throws SQLException;

    /** From memory, on any thread. */
    CitusStatus status();

    /** On any thread; see {@link io.kumki.restapi.NodeControl#citusEvent}. */
    Future<Void> receive(CitusEvent event);

    void close();
}
