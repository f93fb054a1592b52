package io.kumki.dcs.cluster;

/**
 * How a standby gets its WAL. Patroni also publishes the other states of PostgreSQL's WAL receiver.
 */
public record ReplicationState(String text) {

    public static final ReplicationState STREAMING = new ReplicationState("streaming");
    public static final ReplicationState FROM_ARCHIVE = new ReplicationState("in archive recovery");

    @Override
    public String toString() {
        return text;
    }
}
