package io.kumki.agent.features.citus.commits;

import io.kumki.agent.features.citus.commits.CommitLog.Participant;
import java.sql.SQLException;
import java.util.Set;
import java.util.TreeSet;

/**
 * Completes the distributed transactions that a failure has interrupted, and deletes the records of
 * the finished ones. Each step that can't be undone follows a synchronous commit. That proves that
 * its server was still the primary, and that no failover takes back what it showed (ADR 27).
 */
final class CommitRecovery {

    record Finished(int committed, int rolledBack) {
        static final Finished NOTHING = new Finished(0, 0);
    }

    private CommitRecovery() {}

    /** The order of the calls matters, because transactions and failovers go on meanwhile. */
    static Finished run(CommitLog log, Participant participant) throws SQLException {
        Set<String> inDoubt = new TreeSet<>(log.abandoned(tidiedParts(log, participant)));
        if (!inDoubt.isEmpty()) {
            // on a busy server, most of them have ended in the usual way since the first look
            inDoubt.retainAll(log.parts(participant));
        }
        if (inDoubt.isEmpty()) {
            return Finished.NOTHING;
        }
        Set<String> committed = log.committed(inDoubt);
        log.confirm();
        for (String part : inDoubt) {
            log.finish(participant, part, committed.contains(part));
        }
        return new Finished(committed.size(), inDoubt.size() - committed.size());
    }

    /** Each record's part was prepared before this look, so a missing one has been committed. */
    private static Set<String> tidiedParts(CommitLog log, Participant participant)
            throws SQLException {
        try (CommitLog.Records records = log.recordsOf(participant)) {
            if (!records.isEmpty()) {
                Set<String> parts = log.confirmedParts(participant);
                records.deleteAllBut(parts);
                return parts;
            }
        }
        return log.parts(participant);
    }
}
