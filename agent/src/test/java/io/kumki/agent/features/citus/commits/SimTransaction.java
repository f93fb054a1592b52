package io.kumki.agent.features.citus.commits;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A session's commit across groups, in the steps that Citus takes. */
final class SimTransaction {

    private enum Phase {
        BEGUN,
        PREPARING,
        DECIDING,
        FINISHING,
        ENDED
    }

    /** A session on a server, and the entry that it waits for. */
    private static final class Session {
        final SimGroupServer server;
        final int run;
        int position = -1;

        Session(SimGroupServer server) {
            this.server = server;
            this.run = server.run;
        }

        boolean alive() {
            return server.run == run && server.state == SimGroupServer.State.PRIMARY;
        }

        boolean waits() {
            return alive() && server.waits(position);
        }
    }

    final SimGroupServer origin;
    private final Session own;
    private final Map<String, Session> parts = new LinkedHashMap<>();
    private Phase phase = Phase.BEGUN;
    private boolean acknowledged;

    SimTransaction(int number, SimGroupServer origin, List<SimGroupServer> participants) {
        this.origin = origin;
        this.own = new Session(origin);
        participants.forEach(server ->
                parts.put(
                        "citus_" + origin.group + "_" + number + "_on_" + server.group,
                        new Session(server)));
    }

    boolean runs() {
        return phase != Phase.ENDED && own.alive();
    }

    /** Whether it holds the lock that {@link CommitBarrier} waits for. */
    boolean commits() {
        return runs() && phase != Phase.BEGUN;
    }

    boolean owns(String part) {
        return parts.containsKey(part);
    }

    /** Takes the next step, if it doesn't have to wait. */
    void step() {
        if (!runs() || own.waits() || parts.values().stream().anyMatch(Session::waits)) {
            return;
        }
        boolean allAnswer = parts.values().stream().allMatch(Session::alive);
        switch (phase) {
            case BEGUN -> {
                phase = allAnswer ? Phase.PREPARING : Phase.ENDED;
                if (allAnswer) {
                    parts.forEach((part, there) ->
                            there.position = there.server.write(new SimGroupServer.Prepare(part)));
                }
            }
            case PREPARING -> {
                if (allAnswer) {
                    own.position = origin.write(decision());
                    phase = Phase.DECIDING;
                } else {
                    finish(false);
                }
            }
            case DECIDING -> {
                acknowledged = true;
                finish(true);
            }
            case FINISHING, ENDED -> phase = Phase.ENDED;
        }
    }

    /** What a clean stop does to a session that waits for the standby. */
    void release() {
        if (runs() && phase == Phase.DECIDING) {
            finish(true);
        }
    }

    private void finish(boolean commit) {
        parts.forEach((part, there) -> {
            if (there.alive() && there.server.canFinish(part)) {
                there.position = there.server.write(new SimGroupServer.Finish(part, commit));
            }
        });
        phase = Phase.FINISHING;
    }

    private SimGroupServer.Decide decision() {
        return new SimGroupServer.Decide(Set.copyOf(parts.keySet()));
    }

    boolean acknowledged() {
        return acknowledged;
    }

    /** What is wrong with its outcome on these primaries, by group. */
    List<String> violations(List<SimGroupServer> primaries) {
        List<String> found = new ArrayList<>();
        boolean committed = primaries.get(origin.group).has(decision());
        if (acknowledged && !committed) {
            found.add(parts.keySet() + " was acknowledged, and is lost");
        }
        parts.forEach((part, there) -> {
            SimGroupServer primary = primaries.get(there.server.group);
            if (primary.prepared().contains(part)) {
                found.add(part + " stays prepared");
            } else if (primary.has(new SimGroupServer.Finish(part, true)) != committed) {
                found.add(part + (committed ? " is missing" : " committed alone"));
            }
        });
        return found;
    }
}
