package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import java.util.Optional;

/**
 * The progress of proving that every acknowledged commit was confirmed as the server requires.
 *
 * <p>A reload reaches the server's processes one by one, so a session's value proves only that it
 * began. Commits wait according to the WAL senders' value. They don't wait at all until the
 * checkpointer has reloaded, which may follow a long checkpoint. So the proof takes three
 * observations:
 *
 * <ol>
 *   <li>The server shows the value, and its files have the same.
 *   <li>Later that is still so, the checkpointer has read it, and every sender's priority fits. The
 *       end of the WAL at that moment is the baseline. Every later commit waits as required.
 *   <li>As many standbys as are demanded have everything up to the baseline: then it is settled.
 * </ol>
 *
 * @param inForce the value as the server shows it
 * @param server when the server was started; a restart resets the proof
 * @param checkpointerKnows whether the checkpointer has made commits wait. It only needs to read
 *     that the value isn't empty, so this outlasts a change from one list of names to another
 * @param baseline the end of the WAL when the value was in force everywhere
 * @param settled once true it stays so as long as the value does
 */
public record SyncProof(
        String inForce,
        String server,
        boolean checkpointerKnows,
        Optional<Lsn> baseline,
        boolean settled) {}
