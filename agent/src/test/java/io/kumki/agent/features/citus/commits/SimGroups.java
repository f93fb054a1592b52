package io.kumki.agent.features.citus.commits;

import io.kumki.agent.features.citus.commits.CommitLog.Participant;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/**
 * Three groups on which distributed transactions begin, with failovers, restarts and broken links.
 * The real {@link CommitRecovery} runs on every primary, and anything can happen between two of its
 * calls. A failover keeps the confirmed WAL, as the simulation of one group shows.
 */
final class SimGroups {

    private static final int GROUPS = 3;
    private static final int STEPS = 150;
    private static final int NESTED_PASSES = 3;

    enum Option {
        /** The old primary runs on beside its successor, and none of its commits is confirmed. */
        FAST_FAILOVER,
        /** Leaves out the synchronous commit before parts are finished. */
        TRUSTS_ITSELF,
        /** Leaves out the synchronous commit before records are deleted. */
        TRUSTS_PARTICIPANTS,
        /** Stops cleanly while a commit waits. */
        NO_BARRIER,
        /** No stopped primary starts again. */
        NO_RESTARTS
    }

    final List<String> trace = new ArrayList<>();
    private final Random random;
    private final Set<Option> options = EnumSet.noneOf(Option.class);
    private final List<SimGroupServer> servers = new ArrayList<>();
    private final List<SimGroupServer> leaders = new ArrayList<>();
    private final Map<SimGroupServer, List<SimGroupServer>> registered = new HashMap<>();
    private final List<SimTransaction> transactions = new ArrayList<>();
    private boolean faults = true;
    private int passes;
    private int steps;

    SimGroups(long seed, Option... chosen) {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        options.addAll(List.of(chosen));
        for (int group = 0; group < GROUPS; group++) {
            leaders.add(new SimGroupServer("g" + group + "/first", group));
        }
        servers.addAll(leaders);
        servers.forEach(server -> registered.put(server, List.copyOf(leaders)));
    }

    /** Returns the violations that remain after the faults have ended. */
    List<String> run() {
        while (steps < STEPS) {
            step();
        }
        faults = false;
        for (SimGroupServer server : servers) {
            server.reachesStandby = true;
            if (server.deposed) {
                server.stop();
            } else {
                server.state = SimGroupServer.State.PRIMARY;
                registered.put(server, List.copyOf(leaders));
            }
        }
        for (int round = 0; round < 5; round++) {
            advance();
        }
        for (SimGroupServer leader : leaders) {
            leaders.forEach(participant -> recover(leader, participant));
        }
        return transactions.stream().flatMap(one -> one.violations(leaders).stream()).toList();
    }

    long acknowledged() {
        return transactions.stream().filter(SimTransaction::acknowledged).count();
    }

    private void step() {
        steps++;
        SimGroupServer server = random.nextInt(4) == 0 ? any(servers) : any(leaders);
        int dice = random.nextInt(100);
        if (dice < 15) {
            begin(server);
        } else if (dice < 60) {
            advance();
        } else if (dice < 75) {
            recover(server, any(nodesOf(server)));
        } else if (dice < 85) {
            registered.put(server, List.copyOf(leaders));
        } else {
            fault(server);
        }
    }

    private void advance() {
        for (SimGroupServer server : servers) {
            if (!faults || random.nextInt(4) > 0) {
                server.replicate();
            }
        }
        transactions.stream()
                .filter(_ -> !faults || random.nextInt(4) > 0)
                .forEach(SimTransaction::step);
    }

    private void begin(SimGroupServer origin) {
        if (origin.state == SimGroupServer.State.PRIMARY) {
            List<SimGroupServer> others =
                    nodesOf(origin).stream().filter(node -> node.group != origin.group).toList();
            transactions.add(new SimTransaction(transactions.size(), origin, others));
        }
    }

    private void fault(SimGroupServer server) {
        if (server.state != SimGroupServer.State.PRIMARY
                && !server.deposed
                && random.nextBoolean()) {
            failOver(server);
            return;
        }
        switch (random.nextInt(6)) {
            case 0 -> {
                server.reachesStandby = !server.reachesStandby;
                note(server, server.reachesStandby ? "reaches its standby" : "loses its standby");
            }
            case 1 -> stop(server, "crashes");
            case 2 -> {
                boolean waits =
                        transactions.stream()
                                .anyMatch(one -> one.origin.equals(server) && one.commits());
                if (!waits || options.contains(Option.NO_BARRIER)) {
                    transactions.stream()
                            .filter(one -> one.origin.equals(server))
                            .forEach(SimTransaction::release);
                }
                stop(server, "is stopped");
            }
            case 3 -> failOver(server);
            default -> start(server);
        }
    }

    private void stop(SimGroupServer server, String how) {
        server.stop();
        note(server, how);
    }

    private void start(SimGroupServer server) {
        if (server.state != SimGroupServer.State.PRIMARY && !options.contains(Option.NO_RESTARTS)) {
            server.state =
                    server.deposed || random.nextBoolean()
                            ? SimGroupServer.State.STANDBY
                            : SimGroupServer.State.PRIMARY;
            note(server, "starts as " + server.state);
        }
    }

    private void failOver(SimGroupServer old) {
        if (old.deposed) {
            return;
        }
        if (old.state == SimGroupServer.State.PRIMARY && !options.contains(Option.FAST_FAILOVER)) {
            stop(old, "is stopped before its lease ends");
        }
        SimGroupServer next =
                old.successor("g" + old.group + "/" + servers.size(), random.nextDouble());
        servers.add(next);
        leaders.set(old.group, next);
        registered.put(next, List.copyOf(leaders));
        note(next, "takes over from " + old.name + ", which is " + old.state);
    }

    private void recover(SimGroupServer origin, SimGroupServer there) {
        if (passes >= NESTED_PASSES || origin.state != SimGroupServer.State.PRIMARY) {
            return;
        }
        passes++;
        try {
            CommitRecovery.run(
                    new Log(origin, there), new Participant(there.group, there.name, 0, true));
        } catch (SQLException e) {
            note(origin, "gives up: " + e.getMessage());
        } finally {
            passes--;
        }
    }

    private List<SimGroupServer> nodesOf(SimGroupServer server) {
        return registered.getOrDefault(server, leaders);
    }

    private SimGroupServer any(List<SimGroupServer> among) {
        return among.get(random.nextInt(among.size()));
    }

    private void note(SimGroupServer server, String what) {
        trace.add(server.name + " " + what);
    }

    /** One pass's session on its origin, for one participant. */
    private final class Log implements CommitLog {
        private final SimGroupServer origin;
        private final SimGroupServer there;
        private final int run;

        Log(SimGroupServer origin, SimGroupServer there) {
            this.origin = origin;
            this.there = there;
            this.run = origin.run;
        }

        /** A long one stands for a machine that is paused. */
        private void timePasses() throws SQLException {
            int count =
                    !faults || steps >= STEPS
                            ? 0
                            : random.nextInt(random.nextInt(10) == 0 ? 25 : 3);
            for (int i = 0; i < count; i++) {
                step();
            }
            require(origin.run == run, "its server has stopped");
        }

        private void require(boolean condition, String otherwise) throws SQLException {
            if (!condition) {
                throw new SQLException(otherwise);
            }
        }

        private void commit(SimGroupServer server, SimGroupServer.Entry entry) throws SQLException {
            require(server.state == SimGroupServer.State.PRIMARY, server.name + " can't write");
            int position = server.write(entry);
            int before = server.run;
            timePasses();
            server.replicate();
            require(
                    server.run == before && !server.waits(position),
                    server.name + " isn't confirmed");
        }

        @Override
        public List<Participant> participants() {
            return List.of(new Participant(there.group, there.name, 0, true));
        }

        @Override
        public Records recordsOf(Participant participant) {
            Set<String> seen = origin.records();
            seen.removeIf(part -> !part.endsWith("_on_" + there.group));
            return new Records() {
                @Override
                public boolean isEmpty() {
                    return seen.isEmpty();
                }

                @Override
                public void deleteAllBut(Set<String> parts) throws SQLException {
                    timePasses();
                    seen.removeAll(parts);
                    origin.write(new SimGroupServer.Forget(seen));
                    note(origin, "deletes the records " + seen + " after asking " + there.name);
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public Set<String> parts(Participant participant) throws SQLException {
            timePasses();
            require(there.state != SimGroupServer.State.DOWN, there.name + " is down");
            Set<String> parts =
                    there.state == SimGroupServer.State.PRIMARY
                            ? there.prepared()
                            : new TreeSet<>();
            parts.removeIf(part -> !part.startsWith("citus_" + origin.group + "_"));
            return parts;
        }

        @Override
        public Set<String> confirmedParts(Participant participant) throws SQLException {
            Set<String> parts = parts(participant);
            if (!options.contains(Option.TRUSTS_PARTICIPANTS)) {
                commit(there, new SimGroupServer.Lock());
            }
            return parts;
        }

        @Override
        public Set<String> abandoned(Set<String> parts) throws SQLException {
            timePasses();
            Set<String> ended = new TreeSet<>(parts);
            transactions.stream()
                    .filter(one -> one.origin.equals(origin) && one.runs())
                    .forEach(one -> ended.removeIf(one::owns));
            return ended;
        }

        @Override
        public Set<String> committed(Set<String> parts) throws SQLException {
            timePasses();
            Set<String> recorded = origin.records();
            recorded.retainAll(parts);
            return recorded;
        }

        @Override
        public void confirm() throws SQLException {
            timePasses();
            if (!options.contains(Option.TRUSTS_ITSELF)) {
                commit(origin, new SimGroupServer.Lock());
            }
        }

        @Override
        public void finish(Participant participant, String part, boolean commit)
                throws SQLException {
            timePasses();
            require(there.canFinish(part), part + " isn't prepared");
            note(
                    origin,
                    (origin.deposed ? "has a successor, and " : "")
                            + (commit ? "commits " : "rolls back ")
                            + part);
            commit(there, new SimGroupServer.Finish(part, commit));
        }
    }
}
