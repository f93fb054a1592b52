package io.kumki.agent;

import io.kumki.agent.features.citus.CitusNode;
import io.kumki.agent.features.roles.ClientHold;
import io.kumki.agent.features.rolling.RollingRestarter;
import io.kumki.agent.features.upgrade.LocalUpgradeJobs;
import io.kumki.agent.features.upgrade.Upgrader;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.restapi.ProcedureControl;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/** Connects the procedures to the loop and to the REST API. */
final class AgentProcedures implements ProcedureControl {
    private static final Duration DOWNLOAD_LIMIT = Duration.ofSeconds(30);
    private final Vertx vertx;
    private final AgentParts parts;
    private final LocalUpgradeJobs upgradeJobs;
    private final AgentRestores restores;

    AgentProcedures(Vertx vertx, AgentParts parts, Optional<CitusNode> citus) {
        this.vertx = vertx;
        this.parts = parts;

        this.upgradeJobs =
                new LocalUpgradeJobs(parts::node, parts.configuration::postgres, this::download);
        this.restores = new AgentRestores(vertx, parts, citus);
    }

    RollingRestarter rollingRestarter() {
        return new RollingRestarter(
                parts.loop, parts.clock, parts.store, parts.store, this::refreshConfiguration);
    }

    Upgrader upgrader(ClientHold clients) {
        parts.server.alsoObserve(upgradeJobs::look);
        return new Upgrader(upgradeJobs::disk, upgradeJobs, parts.store, clients, parts::wake);
    }

    private Future<Optional<String>> refreshConfiguration() {
        return parts.server
                .applyConfiguration(parts.configuration.postgres())
                .map(_ -> parts.server.failedStart());
    }

    private Future<Buffer> download(Member leader, long offset) {
        return parts.clock.onLoop(() -> parts.peers.upgradeFiles(leader, offset, DOWNLOAD_LIMIT));
    }

    @Override
    public Future<WriteOutcome> write(ProcedureState state) {
        return parts.store.putProcedure(state);
    }

    @Override
    public Future<Buffer> upgradeFiles(long offset) {
        return vertx.executeBlocking(() -> upgradeJobs.part(offset), false)
                .map(Objects::requireNonNull);
    }

    @Override
    public AgentRestores restores() {
        return restores;
    }
}
