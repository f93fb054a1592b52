package io.kumki.agent.lease;

import java.util.List;

/** Keeps the ids of this member's leases for the next agent of this machine. */
public interface LeaseNotes {

    /** Keeps nothing. */
    LeaseNotes NONE =
            new LeaseNotes() {
                @Override
                public List<Long> read() {
                    return List.of();
                }

                @Override
                public void write(List<Long> leases) {}
            };

    /** The newest first; none if nothing is known. */
    List<Long> read();

    /** Before any key hangs on the first of them. */
    void write(List<Long> leases);
}
