package io.kumki.agent.features.citus.commits;

import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/**
 * What a primary knows about the distributed transactions that began in its group. Calls block.
 *
 * <p>Such a transaction first prepares a <i>part</i> on each participant. It then commits locally,
 * together with one <i>record</i> for each part, and finally commits the parts.
 */
interface CommitLog {

    /** The registered primary of a group. */
    record Participant(int group, String host, int port, boolean hasMetadata) {}

    /** The records of one participant's parts, as they were when this was opened. */
    interface Records extends AutoCloseable {
        boolean isEmpty();

        void deleteAllBut(Set<String> parts) throws SQLException;

        @Override
        void close() throws SQLException;
    }

    List<Participant> participants() throws SQLException;

    /** Until it is closed, only {@link #confirmedParts} may be called. */
    Records recordsOf(Participant participant) throws SQLException;

    /** The parts that are prepared there. A standby shows none. */
    Set<String> parts(Participant participant) throws SQLException;

    /** Like {@link #parts}, but fails unless that server then makes a synchronous commit. */
    Set<String> confirmedParts(Participant participant) throws SQLException;

    /** The parts whose transaction no longer runs here. */
    Set<String> abandoned(Set<String> parts) throws SQLException;

    /** The parts whose transaction has committed here. */
    Set<String> committed(Set<String> parts) throws SQLException;

    /** Fails unless this server makes a synchronous commit. */
    void confirm() throws SQLException;

    void finish(Participant participant, String part, boolean commit) throws SQLException;
}
