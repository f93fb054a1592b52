package io.kumki.agent.postgres.rejoin.compare;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.RemoteFit;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Compares the WAL of the running local server with that of a remote, before this cluster is made
 * to follow it. Calls block for a few seconds at most: use a virtual thread.
 */
public final class RemoteProspect {

    private static final Lsn OPEN = new Lsn(Long.MAX_VALUE);

    private final Supplier<PostgresConfig> config;
    private final PgPrograms programs;
    private final DivergenceCheck check;

    public RemoteProspect(
            Supplier<PostgresConfig> config, PgPrograms programs, DivergenceCheck check) {
        this.config = config;
        this.programs = programs;
        this.check = check;
    }

    public RemoteFit of(Upstream remote) {
        LocalLog mine;
        Source.Identity own;
        try {
            mine = DivergenceCheck.running(config.get());
            own = Source.localWithHistory(config.get());
        } catch (SQLException e) {
            return new RemoteFit.Unknown("the local server doesn't answer: " + e.getMessage());
        }
        try {
            return compare(mine, own, remote);
        } catch (SQLException e) {
            return new RemoteFit.Impossible(remote + " doesn't answer: " + e.getMessage());
        }
    }

    private RemoteFit compare(LocalLog mine, Source.Identity own, Upstream remote)
            throws SQLException {
        Source source = Source.ofPrimary(config.get(), remote);
        Source.Identity theirs = source.identify(0);
        if (!theirs.systemIdentifier().equals(own.systemIdentifier())) {
            return new RemoteFit.Impossible(
                    remote
                            + " belongs to another cluster: its system identifier is "
                            + theirs.systemIdentifier()
                            + ", this one's "
                            + own.systemIdentifier());
        }
        if (source.inRecovery()) {
            return new RemoteFit.Fits(remote + " is a standby: it is compared once it is promoted");
        }
        if (theirs.timeline() == own.timeline()) {
            return check.assess(remote) instanceof Divergence.Diverged(String why, _, _)
                    ? new RemoteFit.Impossible(why + ", and pg_rewind can't tell them apart")
                    : new RemoteFit.Fits("both are on timeline " + own.timeline());
        }
        Lsn parted = parted(own, theirs);
        long lost = mine.end().bytes() - parted.bytes();
        if (lost <= 0) {
            return new RemoteFit.Fits("the remote has all WAL up to " + mine.end());
        }
        return walIsHere(own, parted)
                ? new RemoteFit.Loses(parted, lost)
                : new RemoteFit.Impossible(
                        "the WAL diverges at "
                                + parted
                                + ", and the WAL from there on isn't here any more, so pg_rewind can't be used");
    }

    /** What pg_rewind reads: at least the segment in which the WAL diverges. */
    private boolean walIsHere(Source.Identity own, Lsn parted) {
        PostgresConfig current = config.get();
        int timeline =
                own.history().stream()
                        .filter(entry -> entry.switchLsn().compareTo(parted) >= 0)
                        .map(Entry::timeline)
                        .findFirst()
                        .orElse(own.timeline());
        try {
            Path dataDir = current.files().dataDir();
            long size = ControlFile.read(programs, dataDir).number("Bytes per WAL segment");
            return Files.exists(
                            dataDir.resolve("pg_wal")
                                    .resolve(WalSegment.at(timeline, parted, size).name()))
                    || ServerSettings.value(programs, current, "restore_command").isPresent();
        } catch (IOException e) {
            return true; // pg_rewind's own trial run finds out
        }
    }

    /** The position up to which both histories are the same. */
    static Lsn parted(Source.Identity one, Source.Identity other) {
        List<Entry> ours = one.history();
        List<Entry> theirs = other.history();
        Lsn common = Lsn.ZERO;
        for (int i = 0; i <= Math.min(ours.size(), theirs.size()); i++) {
            Optional<Entry> mine = i < ours.size() ? Optional.of(ours.get(i)) : Optional.empty();
            Optional<Entry> its = i < theirs.size() ? Optional.of(theirs.get(i)) : Optional.empty();
            int myTimeline = mine.map(Entry::timeline).orElse(one.timeline());
            int itsTimeline = its.map(Entry::timeline).orElse(other.timeline());
            if (myTimeline != itsTimeline) {
                return common;
            }
            Lsn myEnd = mine.map(Entry::switchLsn).orElse(OPEN);
            Lsn itsEnd = its.map(Entry::switchLsn).orElse(OPEN);
            common = myEnd.compareTo(itsEnd) < 0 ? myEnd : itsEnd;
            if (!myEnd.equals(itsEnd)) {
                return common;
            }
        }
        return common;
    }
}
