package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.files.WalScan;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.DamagedWal;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes sure that a promotion keeps all WAL with which the standby has won. Once it is asked to
 * promote, PostgreSQL takes the first invalid record for the end of the WAL.
 *
 * <p>So the request waits a moment for the replay. What it hasn't reached by then is checked in the
 * files, because a delayed replay hurries only after the request. Calls block.
 */
public final class ReplayCheck {

    private static final Logger LOG = LoggerFactory.getLogger(ReplayCheck.class);

    private static final Duration STEP = Duration.ofMillis(10);

    private static final Duration PATIENCE = Duration.ofMillis(300);

    private static final String POSITIONS =
            "SELECT pg_last_wal_replay_lsn()::text, pg_last_wal_receive_lsn()::text";

    private final ServerSetup installation;
    private final Heartbeat heartbeat;
    private volatile Optional<Answer.Standby> observed = Optional.empty();
    private volatile Optional<DamagedWal> damage = Optional.empty();
    private final AtomicBoolean accepted = new AtomicBoolean();

    public ReplayCheck(ServerSetup installation, Heartbeat heartbeat) {
        this.installation = installation;
        this.heartbeat = heartbeat;
    }

    /**
     * Follows the standby's position, and returns the damage until it is repaired. Doesn't block.
     */
    public Optional<DamagedWal> after(LocalServer seen) {
        if (seen.answer().orElse(null) instanceof Answer.Standby standby) {
            observed = Optional.of(standby);
            if (damage.filter(known -> known.isOverFor(standby)).isPresent()) {
                damage = Optional.empty();
            }
        } else if (seen.primary()) {
            observed = Optional.empty();
            damage = Optional.empty();
        }
        return damage;
    }

    /** The next promotion goes ahead without the check. */
    public void acceptLoss() {
        accepted.set(true);
    }

    /** Each promotion asks once, however early it fails. */
    boolean takeAcceptance() {
        return accepted.getAndSet(false);
    }

    /**
     * Empty if the server may be promoted.
     *
     * @param limit for a server that gives no answer
     * @param meanwhile runs between two looks at the replay
     */
    Optional<OperationResult> await(
            ProcessIdentity server, Duration limit, Cancellation cancellation, Runnable meanwhile)
            throws IOException, InterruptedException {

        Optional<Positions> first = positions(server, limit, cancellation);
        if (first.isEmpty()) {
            return Optional.of(unanswered(cancellation));
        }
        Lsn goal =
                first.get()
                        .receivedLsn()
                        .max(observed.map(Answer.Standby::position).orElse(Lsn.ZERO));
        Lsn replayed = first.get().replayedLsn();
        Deadline patience = Deadline.in(PATIENCE);
        while (replayed.compareTo(goal) < 0) {
            patience.pause(STEP);
            meanwhile.run();
            Optional<Positions> now = positions(server, limit, cancellation);
            if (now.isEmpty()) {
                return Optional.of(unanswered(cancellation));
            }
            boolean advances = now.get().replayedLsn().compareTo(replayed) > 0;
            replayed = now.get().replayedLsn();
            if (advances && !patience.passed() || replayed.compareTo(goal) >= 0) {
                continue;
            }
            try (WalScan scan = new WalScan(source(), goal)) {
                if (scan.next(replayed) instanceof WalScan.Step.Incomplete) {
                    return Optional.empty();
                }
                if (!patience.passed()) {
                    continue;
                }
                Optional<DamagedWal> found = firstDamage(scan, replayed, goal, cancellation);
                // meanwhile the replay may have passed that place, and removed its file
                Lsn reached =
                        positions(server, limit, cancellation)
                                .map(Positions::replayedLsn)
                                .orElse(replayed);
                if (found.filter(it -> reached.compareTo(it.damagedLsn()) > 0).isEmpty()) {
                    damage = found;
                    return found.map(it ->
                            new OperationResult.Failed("not promoted, because " + it.described()));
                }
            }
        }
        return Optional.empty();
    }

    private Optional<DamagedWal> firstDamage(
            WalScan scan, Lsn from, Lsn goal, Cancellation cancellation) throws IOException {
        Lsn at = from;
        while (at.compareTo(goal) < 0 && !cancellation.cancelled()) {
            switch (scan.next(at)) {
                case WalScan.Step.Valid(Lsn next) -> at = next;
                case WalScan.Step.Incomplete() -> at = goal;
                case WalScan.Step.Damaged(String problem) -> {
                    return Optional.of(new DamagedWal(source().timeline(), at, goal, problem));
                }
            }
        }
        return Optional.empty();
    }

    private WalScan.Source source() throws IOException {
        ControlFile control = ControlFile.read(installation.programs(), installation.dataDir());
        int timeline =
                Math.max(
                        observed.map(Answer.Standby::timeline).orElse(0),
                        Math.max(control.timeline(), control.minRecoveryEndTimeline()));
        return new WalScan.Source(
                installation.walDirectory(),
                (int) control.number("WAL block size"),
                control.number("Bytes per WAL segment"),
                timeline,
                HistoryFile.entries(installation.dataDir(), timeline).orElse(List.of()));
    }

    private static OperationResult unanswered(Cancellation cancellation) {
        return cancellation.cancelled()
                ? new OperationResult.Cancelled()
                : new OperationResult.Failed(
                        "cannot promote: the server doesn't report its replay position");
    }

    private record Positions(Lsn replayedLsn, Lsn receivedLsn) {}

    /** Empty after a cancellation, the end of the server, or the limit. */
    private Optional<Positions> positions(
            ProcessIdentity server, Duration limit, Cancellation cancellation)
            throws InterruptedException {
        for (Deadline end = Deadline.in(limit);
                !end.passed() && server.alive() && !cancellation.cancelled();
                end.pause(PATIENCE)) {
            try {
                List<Lsn> row =
                        heartbeat
                                .ask(
                                        server,
                                        Duration.ofSeconds(2),
                                        connection -> Sql.textRows(connection, POSITIONS))
                                .getFirst()
                                .stream()
                                .map(text -> text.map(Lsn::parse).orElse(Lsn.ZERO))
                                .toList();
                return Optional.of(new Positions(row.getFirst(), row.getLast()));
            } catch (SQLException e) {
                LOG.atDebug()
                        .addKeyValue("error", e.getMessage())
                        .log("can't read the replay position");
            }
        }
        return Optional.empty();
    }
}
