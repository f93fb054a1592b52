package io.kumki.agent.sim;

import io.kumki.agent.lease.Guard;
import io.kumki.agent.lease.ShortLeasePort;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.ShortLease.Beats;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The beats and the hold of {@code guard/short-lease.c}, on one machine from its boot on. It takes
 * its orders from the real agent, runs on the machine's clock, and holds as late as it may.
 */
final class SimShortLease implements Guard, ShortLeasePort {

    private static final long INTERVAL = ShortLease.INTERVAL.toNanos();
    private static final long LATE = ShortLease.LATE.toNanos();
    private static final long LONG_AGO = Long.MIN_VALUE / 2;

    private final SimNode node;
    private final SimWorld world;
    private final Chance chance;
    private final String key;
    private boolean over;

    // the agent
    private SimNode.@Nullable Agent agent;
    private Consumer<ShortLease> listener = _ -> {};
    private @Nullable ShortLease reported;
    private OptionalLong holdChanged = OptionalLong.empty();
    private boolean runs;
    private OptionalLong deadline = OptionalLong.empty();

    // as the primary
    private Beats order = Beats.NONE;
    private final Map<String, Long> answered = new TreeMap<>();
    private final Set<String> refused = new HashSet<>();
    private long ordered;
    private long waived = LONG_AGO;
    private boolean bound;
    private boolean beating;
    private boolean holdIsDue;
    private boolean holds;

    // as a standby
    private long closed = ShortLease.NEW;
    private long seen;
    private long granted;
    private boolean awaitsSilence;

    SimShortLease(SimNode node, Chance chance) {
        this.node = node;
        this.world = node.world();
        this.chance = chance;
        this.key = "%016x%016x".formatted(node.name().hashCode(), world.now());
        this.granted = now() - LATE;
    }

    private long now() {
        return node.rate().at(world.now());
    }

    private void after(long nanos, Runnable action) {
        world.after(
                node.rate().worldNanos(Math.max(0, nanos)) + 1,
                node.machine(),
                () -> {
                    if (!over) {
                        action.run();
                    }
                });
    }

    /** The machine has crashed, so all promises are forgotten. */
    void lose() {
        over = true;
    }

    boolean holds() {
        return holds;
    }

    /** Whether it has promised to hold the server at this revision. */
    boolean isBoundTo(long revision) {
        return bound && order.revision() == revision;
    }

    boolean isWaived() {
        return now() < waived;
    }

    // ---- the agent's orders

    @Override
    public void armed(long untilNanos, Timing timing) {
        runs = true;
        deadline = OptionalLong.of(untilNanos);
        look();
    }

    @Override
    public void idle() {
        runs = true;
        deadline = OptionalLong.empty();
        look();
    }

    @Override
    public void end() {
        idle();
        runs = false;
    }

    @Override
    public Optional<String> missing() {
        return Optional.empty();
    }

    @Override
    public ShortLeasePort shortLease() {
        return this;
    }

    @Override
    public void onReport(Consumer<ShortLease> toBeTold) {
        agent = node.agent();
        listener = toBeTold;
        reported = null;
        holdChanged = OptionalLong.empty();
    }

    @Override
    public void beat(Beats next) {
        if (next.revision() != order.revision()) {
            bound = false;
            ordered = now();
            answered.clear();
            refused.clear();
        }
        order = next;
        if (!beating && !order.grantors().isEmpty()) {
            beating = true;
            after(0, this::tick);
        }
    }

    @Override
    public void waive(OptionalLong untilNanos) {
        waived = untilNanos.orElse(LONG_AGO);
    }

    @Override
    public void close(long revision) {
        closed = revision;
        look();
    }

    // ---- as the primary

    private void tick() {
        boolean wasBound = bound;
        if (runs) {
            order.grantors()
                    .forEach(
                            member -> send(member.name().value(), member.guardKey().orElseThrow()));
        }
        look();
        beating = bound || !order.grantors().isEmpty();
        if (beating) {
            after(bound && !wasBound ? 0 : INTERVAL, this::tick);
        }
    }

    private void send(String name, String theirKey) {
        SimNode other = node.parts().cluster().node(name);
        if (other == null) {
            return;
        }
        long revision = order.revision();
        long sent = now();
        boolean promised = bound;
        SimShortLease peer = other.shortLease();
        carry(
                node,
                other,
                () ->
                        peer.answer(theirKey, revision, promised)
                                .ifPresent(grant ->
                                        carry(
                                                other,
                                                node,
                                                () -> heard(theirKey, revision, sent, grant))));
    }

    /** A quiet network delivers at once, which halves the events of a seed. */
    private static void carry(SimNode from, SimNode to, Runnable arrival) {
        SimNetwork network = from.parts().network();
        if (network.dropsBeatsTo(to.name()) || to.machine().down()) {
            return;
        }
        if (network.disturbed() || to.machine().frozen()) {
            network.send(from.name(), to.name(), to.machine(), arrival);
        } else if (network.open(from.name(), to.name())) {
            arrival.run();
        }
    }

    private void heard(String from, long revision, long sent, boolean grant) {
        if (over || revision != order.revision() || refused.contains(from)) {
            return;
        }
        if (grant) {
            answered.merge(from, sent, Math::max);
        } else {
            refused.add(from);
            answered.remove(from);
        }
    }

    private long leaseStart() {
        return order.grantors().stream()
                .map(member -> answered.getOrDefault(member.guardKey().orElseThrow(), LONG_AGO))
                .sorted(Comparator.reverseOrder())
                .skip(Math.max(0, order.needed() - 1))
                .findFirst()
                .orElse(LONG_AGO);
    }

    private long leaseEnd() {
        return Math.max(leaseStart() + ShortLease.LENGTH.toNanos(), waived);
    }

    private boolean mustHold() {
        return bound && deadline.isPresent() && now() >= leaseEnd();
    }

    private void look() {
        bound |= deadline.isPresent() && now() - leaseStart() < LATE;
        if (holds && !mustHold()) {
            hold(false);
        } else if (!holds && !holdIsDue && bound && leaseEnd() - now() < INTERVAL) {
            holdIsDue = true;
            long late =
                    chance.happens(0.5) ? ShortLease.SUSPENDING.toNanos() : chance.millis(0, 400);
            after(Math.max(0, leaseEnd() - now()) + late, this::holdIfDue);
        }
        if (holds && now() >= deadline.orElseThrow()) {
            node.server().gone();
        }
        report();
    }

    /** Also when a machine goes on after a freeze. What it answers before that can't be fenced. */
    void holdIfDue() {
        holdIsDue = false;
        if (!holds && mustHold()) {
            hold(true);
        }
        look();
    }

    private void hold(boolean now) {
        holds = now;
        world.trace(() -> node.name() + (now ? " guard holds" : " guard resumes") + " the server");
        if (!now) {
            node.commits().confirm();
        }
    }

    // ---- as a standby

    /** True for a grant, false for a refusal. */
    private Optional<Boolean> answer(String signedWith, long revision, boolean promised) {
        boolean hasLeft =
                node.loop() == null && deadline.isEmpty() && now() - granted > 5 * SimWorld.SECOND;
        if (over || !runs || hasLeft || !signedWith.equals(key) || closed == ShortLease.NEW) {
            return Optional.empty();
        }
        if (revision <= closed) {
            return Optional.of(false);
        }
        boolean isNews = now() - granted >= LATE || promised && seen != revision;
        granted = now();
        seen = promised ? revision : seen;
        if (!awaitsSilence) {
            awaitSilence();
        }
        if (isNews) {
            report();
        }
        return Optional.of(true);
    }

    private void awaitSilence() {
        awaitsSilence = now() - granted < LATE;
        if (awaitsSilence) {
            after(granted + LATE - now(), this::awaitSilence);
        } else {
            report();
        }
    }

    // ---- the report

    private void report() {
        long time = now();
        boolean settled = time - ordered > LATE;
        boolean late = (bound || !refused.isEmpty()) && settled && time - leaseStart() > LATE;
        Set<String> missing = new HashSet<>();
        order.grantors().stream()
                .map(member -> member.guardKey().orElseThrow())
                .filter(one -> settled && time - answered.getOrDefault(one, LONG_AGO) > LATE)
                .forEach(missing::add);
        ShortLease next =
                new ShortLease(
                        Optional.of(key),
                        bound ? order.revision() : 0,
                        holds
                                ? ShortLease.State.HELD
                                : late ? ShortLease.State.LATE : ShortLease.State.FINE,
                        closed,
                        seen,
                        time - granted < LATE ? OptionalLong.empty() : OptionalLong.of(granted),
                        missing,
                        OptionalLong.empty());
        if (agent == null || next.equals(reported)) {
            return;
        }
        if (next.held() != (reported != null && reported.held())) {
            holdChanged = OptionalLong.of(time);
        }
        reported = next;
        Consumer<ShortLease> toBeTold = listener;
        ShortLease told = next.withHoldChangedNanos(holdChanged);
        world.after(0, agent, () -> toBeTold.accept(told));
    }
}
