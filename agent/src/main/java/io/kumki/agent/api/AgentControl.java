package io.kumki.agent.api;

import io.kumki.agent.features.citus.CitusNode;
import io.kumki.agent.node.ConfigurationSource;
import io.kumki.agent.node.HaLoop;
import io.kumki.agent.node.LoopParts;
import io.kumki.agent.peers.Peers;
import io.kumki.agent.postgres.PostgresServer;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.ha.election.Candidates;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.restapi.BackupControl;
import io.kumki.restapi.CitusEvent;
import io.kumki.restapi.Lease;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.ProcedureControl;
import io.kumki.restapi.Transactions;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Lets the REST API act on the loop; everything happens on the loop's context. */
public final class AgentControl implements NodeControl {

    /** The limit for a question to another member while a person waits for the answer. */
    private static final Duration ASK_LIMIT = Duration.ofSeconds(2);

    /** A busy candidate that misses this limit gets the whole request refused, so it is longer. */
    private static final Duration CANDIDATE_LIMIT = Duration.ofSeconds(5);

    private final HaLoop loop;
    private final ClusterStore store;
    private final SharedRead<ClusterView> reads;
    private final Peers peers;
    private final LoopClock clock;
    private final ConfigurationSource config;
    private final PostgresServer server;
    private final Runnable reload;
    private final Optional<CitusNode> citus;
    private final Optional<BackupControl> backups;
    private Optional<ProcedureControl> procedures = Optional.empty();
    private Optional<Transactions> transactions = Optional.empty();

    /**
     * @param reload reads the local configuration again
     */
    public AgentControl(
            HaLoop loop,
            LoopParts parts,
            Runnable reload,
            Optional<CitusNode> citus,
            Optional<BackupControl> backups) {
        this.loop = loop;
        this.store = parts.store();
        this.reads = new SharedRead<>(store::read);
        this.peers = parts.peers();
        this.clock = parts.clock();
        this.config = parts.config();
        this.server = parts.server();
        this.reload = reload;
        this.citus = citus;
        this.backups = backups;
    }

    public AgentControl with(ProcedureControl control) {
        procedures = Optional.of(control);
        return this;
    }

    public AgentControl with(Transactions source) {
        transactions = Optional.of(source);
        return this;
    }

    @Override
    public Optional<Transactions> transactions() {
        return transactions;
    }

    @Override
    public Optional<ProcedureControl> procedures() {
        return procedures;
    }

    @Override
    public Optional<BackupControl> backups() {
        return backups;
    }

    @Override
    public Future<Void> citusEvent(CitusEvent event) {
        return citus.map(node -> node.receive(event)).orElseGet(Future::succeededFuture);
    }

    @Override
    public Future<ClusterView> readCluster() {
        return clock.onLoop(reads::read);
    }

    @Override
    public Future<List<Candidacy>> askCandidates(Collection<MemberName> names) {
        return readCluster()
                .compose(view -> {
                    var candidates = ask(view, names.stream(), CANDIDATE_LIMIT);
                    var leader =
                            ask(
                                    view,
                                    view.leader().stream().filter(name -> !names.contains(name)),
                                    ASK_LIMIT);
                    return Future.all(candidates, leader)
                            .map(_ -> {
                                SortedMap<MemberName, PeerAnswer> answers =
                                        new TreeMap<>(leader.result());
                                answers.putAll(candidates.result());
                                return candidacies(view, names, answers);
                            });
                });
    }

    private Future<SortedMap<MemberName, PeerAnswer>> ask(
            ClusterView view, Stream<MemberName> names, Duration limit) {
        List<Member> members =
                names.distinct().map(view::member).flatMap(Optional::stream).toList();
        return clock.onLoop(() -> peers.ask(members, limit));
    }

    private List<Candidacy> candidacies(
            ClusterView view,
            Collection<MemberName> names,
            SortedMap<MemberName, PeerAnswer> answers) {
        boolean leaderAnswers =
                view.leader()
                        .filter(leader -> answers.get(leader) instanceof PeerAnswer.Reached)
                        .isPresent();
        return names.stream()
                .map(name -> {
                    PeerAnswer answer =
                            answers.getOrDefault(
                                    name, new PeerAnswer.Unreachable("it isn't a member"));
                    Optional<String> refusal = refusal(leaderAnswers, view, answer);
                    Optional<String> lag = Candidates.lagsTooMuch(answer, view, loop.settings());
                    return new Candidacy(name, refusal, lag.isPresent() && lag.equals(refusal));
                })
                .toList();
    }

    /**
     * While no member leads a failover by hand may give the leader key to a primary that runs on in
     * maintenance mode. While no leader's server answers the operator decides what is lost.
     */
    private Optional<String> refusal(boolean leaderAnswers, ClusterView view, PeerAnswer answer) {
        boolean keyIsFree = view.leader().isEmpty();
        boolean runsOn = answer instanceof PeerAnswer.Reached reached && reached.primary();
        if (keyIsFree && loop.settings().pause() && runsOn) {
            return Optional.empty();
        }
        return leaderAnswers
                ? Candidates.refusal(answer, Optional.empty(), view, loop.settings())
                        .or(() -> Candidates.lagsTooMuch(answer, view, loop.settings()))
                : Candidates.refusalByHand(answer);
    }

    @Override
    public Future<Optional<Lease>> askLease(Member leader) {
        return clock.onLoop(() -> peers.askLease(leader, ASK_LIMIT));
    }

    @Override
    public Future<WriteOutcome> requestFailover(
            FailoverRequest request, OptionalLong expectedRevision) {
        return clock.onLoop(() -> store.putFailover(request, expectedRevision));
    }

    @Override
    public Future<RemoteCheck> check(StandbyCluster remote, ClusterView cluster) {
        return clock.onLoop(() -> RemoteCheckup.of(config, server, remote, cluster));
    }

    @Override
    public Future<WriteOutcome> writeConfig(
            Map<String, Object> values, OptionalLong expectedRevision) {
        return clock.onLoop(() -> store.putConfig(values, expectedRevision));
    }

    @Override
    public void wake() {
        clock.execute(loop::wake);
    }

    @Override
    public Future<RestartResult> restart(ScheduledRestart.Conditions conditions) {
        // A caller who reads the status next must not find the server that ran before.
        return clock.onLoop(() -> loop.requests().restart(conditions))
                .compose(result -> clock.onLoop(() -> loop.fresh(Duration.ZERO)).map(result));
    }

    @Override
    public Future<Boolean> scheduleRestart(ScheduledRestart restart) {
        return clock.onLoop(() -> Future.succeededFuture(loop.requests().schedule(restart)));
    }

    @Override
    public Future<Boolean> deleteScheduledRestart() {
        return clock.onLoop(() -> Future.succeededFuture(loop.requests().unschedule()));
    }

    @Override
    public Future<ReinitializeResult> reinitialize(boolean force, boolean fromLeader) {
        return clock.onLoop(() ->
                loop.requests().reinitialize(new OperatorCommand.Reinitialize(force, fromLeader)));
    }

    @Override
    public void reload() {
        clock.execute(reload);
    }

    @Override
    public Optional<SortedMap<MemberName, String>> failsafeMembers() {
        return loop.lastGoodView().flatMap(ClusterView::failsafe);
    }

    @Override
    public Future<FailsafeAnswer> failsafe(FailsafeCall call) {
        return clock.onLoop(() -> loop.requests().failsafe(call));
    }
}
