package io.kumki.dcs.cluster;

import java.util.Arrays;

/**
 * The role of a member's server, in Patroni's words. This isn't an enum, because the unknown text
 * of another program or release must be shown unchanged.
 */
public record ServerRole(String text) {

    public static final ServerRole PRIMARY = new ServerRole("primary");
    public static final ServerRole STANDBY_LEADER = new ServerRole("standby_leader");
    public static final ServerRole REPLICA = new ServerRole("replica");
    public static final ServerRole PROMOTED = new ServerRole("promoted");
    public static final ServerRole DEMOTED = new ServerRole("demoted");
    public static final ServerRole UNINITIALIZED = new ServerRole("uninitialized");

    /** The member has published none. */
    public static final ServerRole NONE = new ServerRole("");

    /** Patroni wrote {@code master} before version 4. */
    public ServerRole {
        text = text.equals("master") ? "primary" : text;
    }

    /** Whether this is one of them. */
    public boolean is(ServerRole... any) {
        return Arrays.asList(any).contains(this);
    }

    @Override
    public String toString() {
        return text;
    }
}
