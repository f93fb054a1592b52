package io.kumki.agent.chaos;

import java.time.Duration;

/**
 * The events of {@link OrdinaryDay}, in the order in which they run. In a title, {@code %d} stands
 * for the size.
 */
enum DayEvent {
    UPGRADE("an upgrade of the agents by the manual", 0),
    AGENT_KILLED("the primary's agent is killed, and returns at once", 0),
    AGENT_HANGS("the primary's agent hangs for %d s", 10),
    STANDBYS_AGENT_KILLED("the synchronous standby's agent is killed, and returns at once", 0),
    STANDBYS_AGENT_HANGS("the synchronous standby's agent hangs for %d s", 10),
    ETCD_LEADER_LOST("etcd's leader is lost for %d s", 10),
    ETCD_LOST("all etcd is lost for %d s", 300),
    LINK_BREAKS("the link to the synchronous standby breaks for %d s", 5),
    STANDBYS_LOST("all standbys are lost for %d s, and etcd keeps its quorum", 40),
    PAUSES("the primary's machine pauses for 1.5 s, %d times", 50),
    BLACKOUTS("the primary's machine has a blackout of 1.5 s, %d times", 50),
    NETWORK_BLACKOUT("the whole network has a blackout of %d s", 10),
    FLOOD("a stranger floods the guards with random and replayed packets for %d s", 30),
    COMPUTING("500 sessions compute for %d s", 60),
    BURST("more clients connect than the server admits, for %d s", 25),
    OVERLOAD("the cores are overloaded for %d s", 600),
    SLOW_DISK("a large commit and a checkpoint on a disk that writes 300 kB/s", 0),
    CRASH("PostgreSQL crashes, which ends the sessions, and recovers in place", 0);

    /** No event is shortened below this size. */
    private static final int SHORTEST = 5;

    /** An event up to this size is never shortened, because its length is its point. */
    private static final int SHORT = 10;

    private final String title;

    /** In seconds or repetitions. */
    private final int size;

    DayEvent(String title, int size) {
        this.title = title;
        this.size = size;
    }

    int size(int percent) {
        return size <= SHORT ? size : Math.max(SHORTEST, size * percent / 100);
    }

    Duration length(int percent) {
        return Duration.ofSeconds(size(percent));
    }

    String title(int percent) {
        return title.formatted(size(percent));
    }
}
