package io.kumki.agent.api;

import io.kumki.agent.node.ConfigurationSource;
import io.kumki.agent.postgres.PostgresServer;
import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.ha.history.RemoteSource;
import io.kumki.ha.model.RemoteFit;
import io.kumki.ha.model.Upstream;
import io.kumki.restapi.NodeControl.RemoteCheck;
import io.vertx.core.Future;
import java.util.Optional;

/**
 * Says before this cluster follows a remote what that would cost: afterwards its primary is
 * stopped, and what only this cluster has is discarded.
 */
final class RemoteCheckup {

    private RemoteCheckup() {}

    static Future<RemoteCheck> of(
            ConfigurationSource config,
            PostgresServer server,
            StandbyCluster remote,
            ClusterView cluster) {
        Optional<Upstream> upstream =
                RemoteSource.upstream(config.self(server.canRewind()), remote);
        boolean primary =
                cluster.leaderMember().filter(leader -> leader.status().primary()).isPresent();
        return upstream.isEmpty()
                ? Future.succeededFuture(new RemoteCheck.Fine())
                : server.foresee(upstream.get())
                        .map(prospect ->
                                check(
                                        prospect,
                                        remote,
                                        primary,
                                        config.self(server.canRewind()).rejoin().canRewind()));
    }

    /**
     * @param primary whether a primary would be stopped; without one a remote that doesn't answer
     *     yet does no harm
     */
    static RemoteCheck check(
            RemoteFit prospect, StandbyCluster remote, boolean primary, boolean canRewind) {
        return switch (prospect) {
            case RemoteFit.Fits _, RemoteFit.Unknown _ -> new RemoteCheck.Fine();
            case RemoteFit.Impossible(String why) ->
                    primary ? new RemoteCheck.Impossible(why) : new RemoteCheck.Fine();
            case RemoteFit.Loses _ when primary && !canRewind ->
                    new RemoteCheck.Impossible(
                            "the remote lacks the end of this cluster's WAL, and pg_rewind can't be used (postgresql.use_pg_rewind, and wal_log_hints or data checksums)");
            case RemoteFit.Loses loses when remote.overwriteFrom().equals(remote.address()) ->
                    new RemoteCheck.Fine();
            case RemoteFit.Loses(var from, long bytes) ->
                    new RemoteCheck.AsksFirst(
                            "this cluster has %d bytes of WAL, written since %s, that %s doesn't have; they would be lost. To agree to that, set standby_cluster.overwrite_from to \"%s\""
                                    .formatted(
                                            bytes,
                                            from,
                                            remote.address().orElse(""),
                                            remote.address().orElse("")));
        };
    }
}
