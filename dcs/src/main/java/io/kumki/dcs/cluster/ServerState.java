package io.kumki.dcs.cluster;

import java.util.Arrays;

/**
 * What a member's server is doing, in Patroni's words. This isn't an enum, because the unknown text
 * of another program or release must be shown unchanged.
 */
public record ServerState(String text) {

    public static final ServerState INITDB = new ServerState("initializing new cluster");
    public static final ServerState INITDB_FAILED = new ServerState("initdb failed");
    public static final ServerState CUSTOM_BOOTSTRAP =
            new ServerState("running custom bootstrap script");
    public static final ServerState CUSTOM_BOOTSTRAP_FAILED =
            new ServerState("custom bootstrap failed");
    public static final ServerState CREATING_REPLICA = new ServerState("creating replica");
    public static final ServerState RUNNING = new ServerState("running");
    public static final ServerState STARTING = new ServerState("starting");
    public static final ServerState BOOTSTRAP_STARTING =
            new ServerState("starting after custom bootstrap");
    public static final ServerState START_FAILED = new ServerState("start failed");
    public static final ServerState RESTARTING = new ServerState("restarting");
    public static final ServerState RESTART_FAILED = new ServerState("restart failed");
    public static final ServerState STOPPING = new ServerState("stopping");
    public static final ServerState STOPPED = new ServerState("stopped");
    public static final ServerState STOP_FAILED = new ServerState("stop failed");
    public static final ServerState CRASHED = new ServerState("crashed");

    /** The member has published none. */
    public static final ServerState NONE = new ServerState("");

    /** The server runs, but hasn't answered. */
    public static final ServerState UNKNOWN = new ServerState("unknown");

    /** Whether this is one of them. */
    public boolean is(ServerState... any) {
        return Arrays.asList(any).contains(this);
    }

    @Override
    public String toString() {
        return text;
    }
}
