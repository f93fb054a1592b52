package io.kumki.dcs;

import io.kumki.common.versions.Version;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.Verified;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/** Everything that an operator's client needs from etcd. */
public interface OperatorStore extends ClusterStore, GroupStore, LeaderChangeStore, ProcedureStore {

    /** A cluster in the namespace, and whether it consists of Citus groups. */
    record Scope(String name, boolean citus) {}

    /**
     * The result of checking one etcd server.
     *
     * @param latency of a read that a majority confirms; empty if the read failed
     * @param problems why the read failed, or the server's alarms
     * @param version empty if the server doesn't report it
     */
    record ServerHealth(
            String endpoint,
            Optional<Duration> latency,
            List<String> problems,
            Optional<Version> version) {

        public ServerHealth(String endpoint, Optional<Duration> latency, List<String> problems) {
            this(endpoint, latency, problems, Optional.empty());
        }
    }

    /**
     * The number of etcd's voting members, and the state of each known server.
     *
     * @param unprotected the URLs that etcd offers without TLS, although this client is set up for
     *     it
     * @param members etcd's own list, with learners
     */
    record StoreHealth(
            int voters,
            List<ServerHealth> servers,
            boolean behindProxy,
            List<String> unprotected,
            Optional<String> failure,
            List<EtcdMember> members) {

        public StoreHealth(int voters, List<ServerHealth> servers) {
            this(voters, servers, false, List.of(), Optional.empty(), List.of());
        }

        /** The health of an etcd that doesn't list its members. */
        public static StoreHealth unlisted(Throwable failure) {
            return new StoreHealth(
                    0,
                    List.of(),
                    false,
                    List.of(),
                    Optional.of(String.valueOf(failure.getMessage())),
                    List.of());
        }
    }

    /** All clusters in the namespace, sorted by name. */
    Future<List<Scope>> readScopes();

    Future<StoreHealth> checkHealth();

    /**
     * Which of etcd's servers answer this client. Their connections to each other may be left out.
     */
    default Future<List<EtcdMember>> readServers() {
        return checkHealth().map(StoreHealth::members);
    }

    /** The version of the etcd server in use; empty without etcd, or if it doesn't answer. */
    default Future<Optional<Version>> readVersion() {
        return Future.succeededFuture(Optional.empty());
    }

    Future<Optional<Verified>> readVerified();

    /** Writes the key {@code why/verified} if it still has that revision. */
    Future<WriteOutcome> putVerified(Verified verified);

    /**
     * Reads a key below {@code storage/}, which says where the cluster or a member had its files.
     */
    Future<Optional<String>> readStorage(String name);

    Future<WriteOutcome> putStorage(String name, String place);

    Future<Roster> readRoster();

    /** Writes the key {@code why/roster} if it still has the revision that it was read at. */
    Future<WriteOutcome> putRoster(Roster roster);

    /** Writes the key {@code restore} if it still has the revision that it was read at. */
    Future<WriteOutcome> putRestore(RestoreState state);

    /**
     * Writes the keys {@code restore} of these Citus groups in one transaction, if each still has
     * the revision that it was read at.
     */
    Future<WriteOutcome> putRestores(SortedMap<Integer, RestoreState> states);
}
