package io.kumki.agent.start;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.peers.HttpPeers;
import io.kumki.agent.peers.NameCheck;
import io.kumki.agent.settings.AgentConfiguration;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SharedAddress;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.model.Self;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this member from taking another member's address: at its start, at a reload, and if both
 * start at the same time. On the loop's context.
 *
 * <p>Only a new member is held back. One whose data the cluster may need always starts, because an
 * outage is worse, and a request that reaches the wrong member is refused there.
 */
public final class OwnAddresses {

    private static final Logger LOG = LoggerFactory.getLogger(OwnAddresses.class);

    private final Vertx vertx;
    private final AgentConfiguration configuration;
    private final OperatorStore store;
    private final HttpPeers peers;
    private boolean joining;

    /**
     * Why a new member can't join.
     *
     * @param mayExpire whether only a member key shows it, whose agent may be gone
     */
    record Obstacle(String reason, boolean mayExpire) {}

    public OwnAddresses(
            Vertx vertx, AgentConfiguration configuration, OperatorStore store, HttpPeers peers) {
        this.vertx = vertx;
        this.configuration = configuration;
        this.store = store;
        this.peers = peers;
    }

    /** Call it before the REST API opens. Fails if etcd doesn't answer. */
    Future<Optional<Obstacle>> atStart(ClusterView view) {
        MemberName me = configuration.self(false).name();
        Path dataDir = configuration.postgres().files().dataDir();
        return vertx.executeBlocking(
                        () -> {
                            configuration.lookAtServer(dataDir);
                            return Files.exists(dataDir.resolve("PG_VERSION"));
                        })
                .compose(hasData -> {
                    view.member(me).ifPresent(configuration::continueFrom);
                    return Boolean.TRUE.equals(hasData)
                            ? isNeeded(view, me)
                            : Future.succeededFuture(false);
                })
                .compose(needed -> obstacle(view, needed));
    }

    private Future<Boolean> isNeeded(ClusterView view, MemberName me) {
        return keysNeed(view, me)
                ? Future.succeededFuture(true)
                : store.readRoster().map(roster -> roster.members().containsKey(me));
    }

    /** Whether the keys show this member as one of the cluster, or no member leads. */
    static boolean keysNeed(ClusterView view, MemberName me) {
        return view.leader().map(me::equals).orElse(true)
                || view.member(me).isPresent()
                || view.sync().names(me)
                || view.status().retainSlots().contains(SlotNames.of(me));
    }

    private Future<Optional<Obstacle>> obstacle(ClusterView view, boolean needed) {
        Self self = configuration.self(false);
        Optional<String> shared = shared(member(self), view);
        joining = !needed;
        if (needed) {
            shared.ifPresent(text ->
                    LOG.atWarn()
                            .addKeyValue("reason", text)
                            .addKeyValue("remedy", SharedAddress.REMEDY)
                            .log("another member's key has an address of this member"));
            return Future.succeededFuture(Optional.empty());
        }
        // this also finds another cluster's member, and a host that has two names
        String url = self.addresses().apiUrl().orElse("");
        return peers.memberAt(url, NameCheck.LIMIT)
                .map(answering ->
                        answering
                                .map(other -> answers(other.text(), url))
                                .or(() -> shared.map(text -> new Obstacle(text, true))));
    }

    private static Obstacle answers(String other, String url) {
        return new Obstacle(
                "%s answers at this member's restapi.connect_address (%s)".formatted(other, url),
                false);
    }

    /**
     * Why this new member must leave again. Of two that join at the same time, the later one reads
     * both keys. The leader stays.
     */
    public Optional<String> afterTurn(Self self, ClusterView view) {
        if (!joining || view.leader().flatMap(view::member).isEmpty()) {
            return Optional.empty();
        }
        Optional<String> shared = mustLeave(member(self), view);
        joining = shared.isEmpty() && view.member(self.name()).isEmpty();
        return shared;
    }

    static Optional<String> mustLeave(Member own, ClusterView view) {
        return shared(own, view).filter(_ -> !view.leadership().heldBy(own.name()));
    }

    private static Member member(Self self) {
        return Member.nameOnly(self.name()).withAddresses(self.addresses());
    }

    private static Optional<String> shared(Member own, ClusterView view) {
        return SharedAddress.of(own, view.members().values()).stream()
                .map(SharedAddress::text)
                .findFirst();
    }

    /**
     * Checks a reload. On any thread.
     *
     * @throws RefusedConfigException if it changes an address to another member's
     */
    public static void requireFree(NodeConfig running, NodeConfig fresh, ClusterView view)
            throws RefusedConfigException {
        List<SharedAddress> before = sharedBy(running, view);
        for (SharedAddress shared : sharedBy(fresh, view)) {
            if (!before.contains(shared)) {
                throw new RefusedConfigException(
                        "with this configuration, " + shared.text() + ". " + SharedAddress.REMEDY);
            }
        }
    }

    private static List<SharedAddress> sharedBy(NodeConfig node, ClusterView view)
            throws RefusedConfigException {
        Member.Addresses addresses =
                new Member.Addresses(
                        Optional.of(
                                EffectiveConfig.merge(node, Map.of()).postgres().listen().url()),
                        Optional.of(node.rest().advertisedUrl()),
                        Optional.empty());
        return SharedAddress.of(
                Member.nameOnly(new MemberName(node.name())).withAddresses(addresses),
                view.members().values());
    }
}
