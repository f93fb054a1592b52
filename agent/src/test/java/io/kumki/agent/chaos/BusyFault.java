package io.kumki.agent.chaos;

/** The events of {@link BusyTable}. Each hits a complete cluster under a {@link BusyLoad}. */
enum BusyFault {
    DIES_WITH_COLD_STANDBYS("the machine dies, 150 s after the standbys' caches were emptied"),
    DIES_WITH_LITTLE_WAL("the machine dies, with little WAL"),
    DIES("the machine dies"),
    DIES_IN_BULK_LOAD("the machine dies in a bulk load"),
    DIES_WITH_MANY_FILES("the machine dies, with little WAL and many relation files"),
    SHORT_PARTITION("the machine reaches only its clients until the promotion"),
    CUT_OFF("the machine reaches only its clients"),
    DIES_WITH_SLOW_STANDBY("the machine dies, and the synchronous standby replays slowly"),
    SESSION_KILLED("a session is killed"),
    POSTMASTER_KILLED("the postmaster is killed"),
    SWITCHOVER("a switchover, with an archive backlog"),
    RESTART("a restart, with an archive backlog");

    final String title;

    BusyFault(String title) {
        this.title = title;
    }

    boolean killsMachine() {
        return name().startsWith("DIES");
    }

    private boolean cutsOff() {
        return this == CUT_OFF || this == SHORT_PARTITION;
    }

    boolean hasLittleWal() {
        return this == DIES_WITH_LITTLE_WAL
                || this == DIES_WITH_MANY_FILES
                || this == SHORT_PARTITION;
    }

    /** The other members lose the machine, and with it etcd's leader. */
    boolean losesMachine() {
        return killsMachine() || cutsOff();
    }

    boolean isPlanned() {
        return this == SWITCHOVER || this == RESTART;
    }

    /** Returns what undoes the fault. Agents and etcd are started again afterwards. */
    Runnable inject(TableFault.Cast cast) {
        ChaosNode primary = cast.primary();
        if (killsMachine()) {
            return TableFault.PRIMARY_DIES.inject(cast);
        }
        if (cutsOff()) {
            return TableFault.CUT_OFF.inject(cast);
        }
        if (isPlanned()) {
            String path = this == RESTART ? "/restart" : "/switchover";
            String body = this == RESTART ? "{}" : "{\"leader\": \"" + primary.name + "\"}";
            Thread.ofPlatform()
                    .daemon()
                    .start(() -> System.out.println(primary.request("POST", path, body)));
        } else {
            Hosts.signal(
                    "KILL",
                    (this == SESSION_KILLED ? primary.backend() : primary.postmaster())
                            .orElseThrow());
        }
        return () -> {};
    }
}
