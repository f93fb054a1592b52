package io.kumki.agent;

import io.kumki.agent.features.passwords.PasswordRotator;
import io.kumki.agent.features.passwords.PasswordWatch;
import io.kumki.agent.features.roles.ClientHold;
import io.kumki.agent.features.rolling.RollingRestarter;
import io.kumki.agent.features.upgrade.LocalUpgradeJobs;
import io.kumki.agent.features.upgrade.Upgrader;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.restapi.ProcedureControl;
import io.kumki.restapi.RestoreControl;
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

    AgentProcedures(Vertx vertx, AgentParts parts, ClientHold clients) {
        this.vertx = vertx;
        this.parts = parts;
        Runnable wake = () -> parts.clock.execute(parts.loop::wake);

        this.upgradeJobs =
                new LocalUpgradeJobs(parts::node, parts.configuration::postgres, this::download);
        parts.server.alsoObserve(upgradeJobs::look);
        parts.loop.accompany(
                new RollingRestarter(
                        parts.loop,
                        parts.clock,
                        parts.store,
                        parts.store,
                        this::refreshConfiguration));
        parts.loop.accompany(
                new PasswordWatch(
                        parts.configuration::postgres,
                        parts.configuration::usePasswords,
                        parts.clock));
        parts.loop.accompany(
                new PasswordRotator(
                        parts::node,
                        parts.configuration::postgres,
                        parts.store,
                        parts.clock,
                        wake));
        parts.loop.takePartIn(
                new Upgrader(upgradeJobs::disk, upgradeJobs, parts.store, clients, wake));
        this.restores = new AgentRestores(vertx, parts, wake);
    }

    private Future<Optional<String>> refreshConfiguration() {
        return parts.server
                .applyConfiguration(parts.configuration.postgres())
                .map(_ -> parts.server.failedStart());
    }

    private Future<Buffer> download(String url, long offset) {
        return parts.clock.onLoop(() -> parts.peers.upgradeFiles(url, offset, DOWNLOAD_LIMIT));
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
    public RestoreControl restores() {
        return restores;
    }
}
