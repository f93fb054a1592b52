package io.kumki.agent.features.pooler;

import io.kumki.agent.time.LoopClock;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;

/** Derives the {@link Route} of both ports from what the member has seen. On the loop's context. */
final class PoolerRoutes {

    /**
     * A blackout or a hold of 10 s disconnects no client. A member that reaches no other can't tell
     * them from its own isolation, so HAProxy moves its clients sooner.
     */
    private static final Duration CUT_OFF_AFTER = Duration.ofSeconds(12);

    /** After a blackout, etcd may answer a moment before the leader's machine does. */
    private static final Duration BROKEN_AFTER = Duration.ofSeconds(1);

    private final Serving serving;
    private final PrimarySearch search;
    private final BrokenLink brokenLink = new BrokenLink();
    private final UnfitStandby unfit = new UnfitStandby();
    private String localRole = "";
    private int renewals;
    private final Delay isolated;
    private final Delay broken;

    /**
     * @param changed runs when time alone has changed a route
     */
    PoolerRoutes(Serving serving, PrimarySearch search, LoopClock clock, Runnable changed) {
        this.serving = serving;
        this.search = search;
        this.isolated = new Delay(CUT_OFF_AFTER, clock, changed);
        this.broken = new Delay(BROKEN_AFTER, clock, changed);
    }

    void observe(Situation s) {
        brokenLink.observe(s);
        unfit.observe(s);
        if (s.server().answer().isPresent()) {
            localRole = s.server().primary() ? "primary " + s.timeline() : "standby";
        }
    }

    /** Makes both ports replace their server connections. */
    void renew() {
        renewals++;
    }

    /** The port opens once the local server has answered, unless that gets no readers. */
    Route toLocal(Situation s, Target local) {
        return new Route(
                Optional.of(local).filter(_ -> !localRole.isEmpty()),
                unfit.closesPort()
                        ? Route.State.CUT_OFF
                        : serving.admitsClients(s) ? Route.State.SERVES : Route.State.IN_DOUBT,
                renewals + localRole);
    }

    /**
     * Without a {@link BrokenLink}, if etcd or all members answer, no other pooler has a better
     * target. So the port stays open, and clients can still read.
     */
    Route toPrimary(Situation s, Optional<Target> target) {
        isolated.observe(
                s.machines().cutOff()
                        || s.etcdSilent() && !s.leads() && !s.paused() && search.incomplete());
        broken.observe(brokenLink.found());
        boolean local = target.map(Target::member).equals(Optional.of(s.me()));
        boolean declined = target.map(Target::member).filter(search::declined).isPresent();
        boolean serves =
                local
                        ? serving.now()
                        : target.isPresent()
                                && !declined
                                && target.map(Target::member).equals(s.cluster().leader());
        String role =
                local
                        ? localRole
                        : declined
                                ? "declined"
                                : target.flatMap(known -> s.cluster().member(known.member()))
                                        .map(member ->
                                                member.status().role().text()
                                                        + search.timeline(member))
                                        .orElse("");
        return new Route(
                target,
                isolated.isOver() || broken.isOver()
                        ? Route.State.CUT_OFF
                        : isLost(s, target)
                                ? Route.State.LOST
                                : serves ? Route.State.SERVES : Route.State.IN_DOUBT,
                renewals + role);
    }

    static boolean isLost(Situation s, Optional<Target> target) {
        return target.map(Target::member).filter(s.machines().silent()::contains).isPresent();
    }
}
