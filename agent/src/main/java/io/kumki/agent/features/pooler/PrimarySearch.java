package io.kumki.agent.features.pooler;

import io.kumki.agent.peers.HttpPeers;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.model.PeerAnswer;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Finds the member that serves as the primary. Each member keeps the question open, and answers the
 * moment it serves. So the search needs neither etcd nor the local REST API. On the loop's context.
 */
final class PrimarySearch {

    private static final Duration LIMIT = Serving.WAIT.plusSeconds(1);

    /** Between questions to a member that can't keep them open. */
    private static final Duration RETRY = Duration.ofMillis(100);

    /** A member key may name a former primary for a moment. */
    private static final Duration KEY_DELAY = Duration.ofSeconds(2);

    private final HttpPeers peers;
    private final LoopClock clock;
    private final Consumer<Member> found;
    private final Set<MemberName> asked = new HashSet<>();
    private final Set<MemberName> silent = new HashSet<>();
    private final Set<MemberName> declined = new HashSet<>();
    private final Map<MemberName, Integer> timelines = new HashMap<>();
    private List<Member> candidates = List.of();
    private Optional<MemberName> leader = Optional.empty();
    private Optional<MemberName> byKey = Optional.empty();
    private long round;

    PrimarySearch(HttpPeers peers, LoopClock clock, Consumer<Member> found) {
        this.peers = peers;
        this.clock = clock;
        this.found = found;
    }

    /** Discards the answers to all earlier questions. */
    void reset() {
        round++;
        asked.clear();
        silent.clear();
        declined.clear();
    }

    /**
     * Asks these members until the next call.
     *
     * @param keyHolder if it is Patroni or an older agent, its status counts as its answer
     * @param published counts as the primary if its REST API stays unreachable
     */
    void among(
            List<Member> members, Optional<MemberName> keyHolder, Optional<MemberName> published) {
        candidates = members;
        leader = keyHolder;
        byKey = published;
        members.stream()
                .map(Member::name)
                .filter(asked::add)
                .toList()
                .forEach(name -> ask(name, round, clock.nanos()));
    }

    /** Whether there is no candidate whose agent answers. */
    boolean hopeless() {
        return candidates.stream().map(Member::name).allMatch(silent::contains);
    }

    /** Whether a member that may be the primary doesn't answer. */
    boolean incomplete() {
        return candidates.stream().map(Member::name).anyMatch(silent::contains);
    }

    /** Whether this member has answered that it doesn't serve. */
    boolean declined(MemberName name) {
        return declined.contains(name);
    }

    /** Shows a promotion between two questions, even without etcd. */
    int timeline(Member member) {
        return Math.max(member.wal().timeline(), timelines.getOrDefault(member.name(), 0));
    }

    private void ask(MemberName name, long inRound, long sinceNanos) {
        if (inRound != round) {
            return;
        }
        Optional<Member> candidate =
                candidates.stream().filter(member -> member.name().equals(name)).findFirst();
        if (candidate.isEmpty()) {
            asked.remove(name);
            return;
        }
        Member member = candidate.get();
        long askedNanos = clock.nanos();
        peers.callPooler(member, "await", LIMIT)
                .compose(answer ->
                        answer.isPresent()
                                ? Future.succeededFuture(serves(name, answer.get()))
                                : leadsAsPrimary(member))
                .onComplete(serves -> {
                    if (inRound != round) {
                        return;
                    }
                    if (serves.failed()) {
                        silent.add(name);
                    } else if (!serves.result()) {
                        silent.remove(name);
                        declined.add(name);
                    }
                    boolean late = clock.nanos() - sinceNanos > KEY_DELAY.toNanos();
                    if (serves.succeeded()
                            ? serves.result()
                            : late && byKey.equals(Optional.of(name))) {
                        found.accept(member);
                    } else {
                        boolean waited = clock.nanos() - askedNanos > RETRY.toNanos();
                        clock.schedule(
                                waited ? Duration.ofMillis(1) : RETRY,
                                () -> ask(name, inRound, sinceNanos));
                    }
                });
    }

    private boolean serves(MemberName name, Map<String, ?> answer) {
        if (answer.get("timeline") instanceof Number timeline) {
            timelines.put(name, timeline.intValue());
        }
        return Boolean.TRUE.equals(answer.get("serving"));
    }

    private Future<Boolean> leadsAsPrimary(Member member) {
        return !leader.equals(Optional.of(member.name()))
                ? Future.succeededFuture(false)
                : peers.ask(List.of(member), LIMIT)
                        .map(answers ->
                                answers.get(member.name()) instanceof PeerAnswer.Reached reached
                                        && reached.primary()
                                        && reached.state().is(ServerState.RUNNING));
    }
}
