package io.kumki.agent.sim;

import io.kumki.agent.sim.SimServer.Phase;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Volumes;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Health;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.DataDirectory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/** What an agent sees of its simulated server. */
final class Observation {

    private static final int VERSION = 150_020;

    private Observation() {}

    /**
     * @param answers whether the server answers in time
     */
    static LocalServer of(SimNode node, boolean answers) {
        SimServer server = node.server();
        Optional<Answer> answer =
                answers && server.runs(Phase.RUNNING) && !server.hangs() && !server.held()
                        ? Optional.of(answer(node, server))
                        : Optional.empty();
        return new LocalServer(
                data(node, server),
                postmaster(server),
                answer,
                new TreeMap<>(),
                new TreeMap<>(),
                health(server),
                server.gate(),
                false,
                server.awaitsPromotion());
    }

    private static Health health(SimServer server) {
        Volumes.Volume volume = new Volumes.Volume(server.diskFull() ? 0 : 1L << 30, 1L << 32);
        boolean died = server.diskFull() && server.runs(Phase.STOPPED);
        return new Health(
                        new Volumes(Optional.of(volume), Optional.of(volume)),
                        died
                                ? Optional.of(
                                        new Health.Cause(
                                                Health.Cause.Kind.NO_ROOM,
                                                "No space left on device"))
                                : Optional.empty())
                .withStall(server.sickness().reported())
                .withRedoBytes(server.workload().redoBytes());
    }

    private static LocalServer.Postmaster postmaster(SimServer server) {
        return switch (server.process()) {
            case STOPPED ->
                    server.sickness().diskHangs()
                            ? LocalServer.Postmaster.KILLED
                            : LocalServer.Postmaster.STOPPED;
            case STARTING -> LocalServer.Postmaster.STARTING;
            case RUNNING -> LocalServer.Postmaster.RUNNING;
            case STOPPING -> LocalServer.Postmaster.STOPPING;
        };
    }

    private static DataDirectory data(SimNode node, SimServer server) {
        if (server.unfinished().isPresent()) {
            return new DataDirectory.Unfinished(server.unfinished().get());
        }
        if (!server.initialized()) {
            return new DataDirectory.Empty();
        }
        if (node.upgrade().hidesControlFile()) {
            return new DataDirectory.Unreadable("no pg_control");
        }
        boolean recovers = server.standbySignal() || server.backupLabel();
        return new DataDirectory.Initialized(
                new LocalServer.ControlData(
                        server.systemIdentifier(),
                        server.state(),
                        server.checkpointTimeline(),
                        new Lsn(server.checkpointAt()),
                        recovers ? new Lsn(server.replayed()) : Lsn.ZERO,
                        // a promotion records its timeline here until the next checkpoint
                        recovers || server.checkpointTimeline() != server.branch().timeline()
                                ? server.branch().timeline()
                                : 0,
                        server.standbySignal(),
                        server.standbySignal() && server.upstream().isEmpty(),
                        server.backupLabel(),
                        node.parts().scenario().canRewind(),
                        false,
                        server.earlierCopy(),
                        server.demoted()));
    }

    private static Answer answer(SimNode node, SimServer server) {
        List<LocalServer.Sender> senders = senders(node, server);
        senders.forEach(sender -> server.slots().replace(sender.slotName(), sender.flushedLsn()));
        List<LocalServer.Slot> slots = new ArrayList<>();
        server.slots()
                .forEach((name, lsn) ->
                        slots.add(
                                Situations.physicalSlot(name, false, lsn, false, "")
                                        .withMark(LocalServer.Slot.Mark.PHYSICAL)));
        LocalServer.ServerInfo info =
                new LocalServer.ServerInfo(
                        server.startTime(),
                        VERSION,
                        senders,
                        sync(node, server),
                        server.memoryTime(),
                        Optional.empty());
        if (server.primary()) {
            return new Answer.Primary(info, server.branch().timeline(), server.position(), slots);
        }
        Replication replication = node.replication();
        Optional<LocalServer.Receiver> receiver =
                replication
                        .streamingFrom()
                        .map(source ->
                                new LocalServer.Receiver(
                                        "streaming", source, 5432, "", server.position()));
        return new Answer.Standby(
                info,
                server.branch().timeline(),
                replication.received() ? server.position() : Lsn.ZERO,
                new Lsn(server.replayed()),
                Optional.empty(),
                false,
                receiver,
                node.parts().cluster().archive().used(),
                false,
                slots,
                server.confirms());
    }

    private static LocalServer.SyncSetting sync(SimNode node, SimServer server) {
        boolean unread = server.syncNames().isEmpty() || server.refusesReloads();
        LocalServer.SyncSetting real =
                new LocalServer.SyncSetting(server.syncNames(), server.workload().checkpointer())
                        .withWritten(unread ? "" : server.writtenNames());
        return node.parts().rules() instanceof BrokenRules.WrongFact wrong
                ? wrong.change().apply(real)
                : real;
    }

    static String time(long worldNanos) {
        long micros = worldNanos / 1_000;
        return "2026-01-01 "
                + digits(2, micros / 3_600_000_000L % 24)
                + ":"
                + digits(2, micros / 60_000_000L % 60)
                + ":"
                + digits(2, micros / 1_000_000L % 60)
                + "."
                + digits(6, micros % 1_000_000L)
                + "+00:00";
    }

    private static String digits(int count, long number) {
        String digits = Long.toString(number);
        return "0".repeat(count - digits.length()) + digits;
    }

    /** The standbys that stream from here. */
    private static List<LocalServer.Sender> senders(SimNode node, SimServer server) {
        List<LocalServer.Sender> senders = new ArrayList<>();
        for (SimNode other : node.parts().cluster().nodes()) {
            if (other.replication().streamsFrom(server.name())) {
                senders.add(sender(server, other));
            }
        }
        return senders;
    }

    private static LocalServer.Sender sender(SimServer server, SimNode other) {
        String name = other.server().confirms() ? other.name() : "voting/" + other.name();
        String state = server.node().commits().state(name);
        return new LocalServer.Sender(
                "replicator",
                name,
                Optional.empty(),
                "streaming",
                state,
                state.equals("async") ? 0 : 1,
                other.server().position(),
                other.server().position(),
                new Lsn(other.server().replayed()),
                other.name());
    }

    static LocalServer.Sender sender(String name) {
        return new LocalServer.Sender(
                "replicator",
                name,
                Optional.empty(),
                "streaming",
                "async",
                0,
                Lsn.ZERO,
                Lsn.ZERO,
                Lsn.ZERO,
                name);
    }
}
