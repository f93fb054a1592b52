package io.kumki.agent.features.kubernetes;

import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.SliceSettings;
import io.kumki.agent.features.roles.RoleListener;
import io.kumki.agent.node.Companion;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which addresses the Services lead to (ADR 22). A leader whose server takes writes sets
 * both slices. Any other member only removes its own address, because another pod may inherit it.
 *
 * <p>On the loop's context. Neither the loop nor a server's stop waits for Kubernetes.
 */
public final class EndpointSlices implements Companion, RoleListener {

    private static final Duration ENDING_LIMIT = Duration.ofSeconds(1);
    private static final String IP = "\\d+(?:\\.\\d+){3}|\\p{XDigit}*:[\\p{XDigit}:.]+";
    private static final Pattern URL = Pattern.compile("[a-z]+://\\[?(" + IP + ")]?:\\d+(?:/.*)?");

    private enum Role {
        SERVES,
        /**
         * This member leads, but its server didn't answer or is busy. That alone moves no address.
         */
        UNCERTAIN,
        FOLLOWS,
        DOWN
    }

    /**
     * @param running the servers that may get readers
     * @param streaming those of them that stream
     */
    private record State(Role role, Set<String> running, Set<String> streaming) {
        static State of(Role role) {
            return new State(role, Set.of(), Set.of());
        }
    }

    private final String address;
    private final LoopClock clock;
    private final List<SliceWriter> writers = new ArrayList<>();

    private State state = State.of(Role.UNCERTAIN);
    private boolean begun;
    private boolean closed;
    private long stopBeganNanos;
    private long leaseEndNanos;
    private long updatedNanos;

    /** Until then, standbys may still be connecting to this new primary. */
    private long settledNanos;

    /**
     * @param address the host of {@code postgresql.connect_address}
     * @throws RefusedConfigException if that isn't an IP address
     */
    public EndpointSlices(Vertx vertx, SliceSettings settings, String address, LoopClock clock)
            throws RefusedConfigException {
        if (!address.matches(IP)) {
            throw new RefusedConfigException(
                    "postgresql.connect_address = "
                            + address
                            + ": an EndpointSlice can't hold a host name; use the pod's IP address, or remove endpoint_slices");
        }
        this.address = address;
        this.clock = clock;
        this.stopBeganNanos = clock.nanos();
        SliceApi api = new SliceApi(vertx, settings, clock);
        writers.add(new SliceWriter(api, settings.primary(), clock, this::serves, this::primary));
        settings.standbys()
                .ifPresent(name ->
                        writers.add(
                                new SliceWriter(api, name, clock, this::serves, this::standbys)));
    }

    /** Whether the last attempt to update a slice failed. On any thread. */
    public boolean failing() {
        return writers.stream().anyMatch(SliceWriter::failing);
    }

    @Override
    public void afterTurn(Situation s) {
        // a turn that began before the stop may still show the server as running
        if (closed || s.nowNanos() - stopBeganNanos <= 0) {
            return;
        }
        begun = true;
        State before = state;
        Role role = role(s);
        state = role == Role.SERVES ? serving(s) : State.of(role);
        leaseEndNanos = s.nowNanos() + s.leaseLeft().toNanos();
        if (before.role() != Role.SERVES) {
            settledNanos = s.nowNanos() + s.settings().timing().ttl().toNanos();
        }
        // Standbys read too, so that a promotion finds an open connection, and a fault shows
        // earlier.
        Duration interval = s.settings().timing().loopWait().dividedBy(2);
        boolean due = s.since(updatedNanos).compareTo(interval) >= 0;
        if (due || !state.equals(before)) {
            update();
        }
    }

    @Override
    public Future<Void> beforePlannedStop(Duration limit) {
        withdraw();
        return Future.succeededFuture();
    }

    /** The same turn has already called {@link #afterTurn}, which also has the lease. */
    @Override
    public Future<Void> primaryChanged(MemberName primary) {
        return Future.succeededFuture();
    }

    /** Removes this member's address before the agent ends. Never fails. */
    public Future<Void> close() {
        closed = true;
        // before the loop has begun, the address may be another agent's
        return begun
                ? Within.limit(withdraw(), ENDING_LIMIT, clock, TimeoutException::new)
                        .otherwiseEmpty()
                : Future.succeededFuture();
    }

    private Future<Void> withdraw() {
        stopBeganNanos = clock.nanos();
        state = State.of(Role.DOWN);
        return update();
    }

    private Future<Void> update() {
        updatedNanos = clock.nanos();
        return Future.join(writers.stream().map(SliceWriter::update).toList()).mapEmpty();
    }

    private Role role(Situation s) {
        LocalServer server = s.server();
        if (server.ended()) {
            return Role.DOWN;
        }
        if (!s.leads()) {
            // in maintenance mode, a primary continues without etcd
            return s.paused() && s.etcdSilent()
                    ? Role.UNCERTAIN
                    : s.endingAsked() ? Role.DOWN : Role.FOLLOWS;
        }
        if (s.machines().cutOff()) {
            return Role.UNCERTAIN; // the slices may be a successor's already
        }
        boolean inRole = server.primary() || (s.followsRemote() && server.standby());
        if (inRole && s.ongoing().isEmpty() && !server.clientsHeldOff()) {
            return Role.SERVES;
        }
        return state.role() == Role.SERVES ? Role.UNCERTAIN : state.role();
    }

    private boolean serves() {
        return state.role() == Role.SERVES && clock.nanos() - leaseEndNanos < 0;
    }

    private Set<String> primary(Set<String> listed) {
        return switch (state.role()) {
            case SERVES, UNCERTAIN -> serves() ? Set.of(address) : listed;
            case FOLLOWS, DOWN -> withoutOwn(listed);
        };
    }

    private Set<String> standbys(Set<String> listed) {
        if (!serves()) {
            return state.role() == Role.DOWN ? withoutOwn(listed) : listed;
        }
        boolean settling = clock.nanos() - settledNanos < 0;
        return state.running().stream()
                .filter(one ->
                        state.streaming().contains(one) || (settling && listed.contains(one)))
                .collect(Collectors.toSet());
    }

    private Set<String> withoutOwn(Set<String> listed) {
        return listed.stream().filter(one -> !one.equals(address)).collect(Collectors.toSet());
    }

    /** If no standby's data is fit to be read, as after a long bulk load, the leader serves. */
    private State serving(Situation s) {
        List<Member> standbys =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()) && isBalanced(member))
                        .toList();
        List<Member> fit =
                standbys.stream().filter(member -> member.noReaders().isEmpty()).toList();
        return fit.isEmpty() && !standbys.isEmpty()
                ? new State(Role.SERVES, Set.of(address), Set.of(address))
                : new State(
                        Role.SERVES,
                        addresses(fit.stream()),
                        addresses(fit.stream().filter(Member::streams)));
    }

    private static Set<String> addresses(Stream<Member> members) {
        return members.flatMap(member -> member.addresses().connUrl().stream())
                .map(URL::matcher)
                .filter(Matcher::matches)
                .map(url -> url.group(1))
                .collect(Collectors.toSet());
    }

    private static boolean isBalanced(Member member) {
        return member.status().role().is(ServerRole.REPLICA)
                && member.status().running()
                && !member.tags().noloadbalance();
    }
}
