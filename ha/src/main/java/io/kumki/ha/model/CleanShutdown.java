package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;

/**
 * The end of a primary's WAL after a clean shutdown.
 *
 * @param lastLsn the last position that standbys can have
 * @param checkpointLsn the shutdown checkpoint, which distinguishes this shutdown from a later one
 */
public record CleanShutdown(Lsn lastLsn, Lsn checkpointLsn) {

    /**
     * Whether the WAL still ends here. The control file also shows a start that the agent missed,
     * for example while it hung.
     */
    public boolean isLatest(LocalServer server) {
        return switch (server.postmaster()) {
            case STOPPING -> true;
            case STOPPED ->
                    server.control()
                            .filter(control ->
                                    control.state() == LocalServer.ClusterState.SHUT_DOWN)
                            .filter(control -> control.checkpointLsn().equals(checkpointLsn))
                            .isPresent();
            case STARTING, RUNNING, ORPHANED, KILLED -> false;
        };
    }

    /** The position that a successor must have. It is later if the server has run again. */
    public Lsn required(LocalServer server) {
        return isLatest(server)
                ? lastLsn
                : server.control().map(LocalServer.ControlData::checkpointLsn).orElse(lastLsn);
    }
}
