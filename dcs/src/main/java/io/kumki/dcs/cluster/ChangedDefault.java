package io.kumki.dcs.cluster;

import static io.kumki.dcs.cluster.Edition.V0_5;
import static io.kumki.dcs.cluster.Edition.V0_6;

/**
 * The one table of what each {@link Edition} changes. {@code docs/reference/editions.md} is made
 * from it. A new default that could break a script gets a row here, in an unreleased edition.
 */
public enum ChangedDefault {
    SHARED_ACCESS_RULES(
            V0_5,
            Maker.INIT,
            "The access rules are in the dynamic configuration",
            "They are in each `kumki.yml`, where `install` updates them unless you have edited them"),
    TUNING(
            V0_5,
            Maker.INIT,
            "PostgreSQL is sized for the machine, and a slot can't fill the disk",
            "PostgreSQL's own defaults"),
    LOG_FILES(V0_5, Maker.INIT, "PostgreSQL writes log files", "It logs to the journal"),
    VERIFIED_BACKUPS(V0_5, Maker.INIT, "A backup is verified each week", "Only on request"),
    QUOTES_IN_STORAGE_FILE(
            V0_5,
            Maker.INIT,
            "A value in `secrets/storage.conf` may have quotes and a comment",
            "The value is the whole rest of its line"),
    STRINGS_WITH_LIMITS(
            V0_5,
            Maker.INIT,
            "The `POOLER` and `DIRECT` connection strings leave a dead machine within 10 s, but can end long work",
            "They limit only the time to connect"),
    STRINGS_FOR_LONG_WORK(
            V0_6,
            Maker.INIT,
            "Only the strings that end in `_WITH_TIMEOUT` can end long work",
            "See the previous row"),
    LOCAL_HAPROXY(
            V0_6,
            Maker.INIT,
            "HAProxy's ports 5000 and 5001 listen on 127.0.0.1, unless `init` got `--client-name` or `--haproxy-address`",
            "They listen on all addresses"),
    STALL_LIMIT(
            V0_6,
            Maker.INIT,
            "Without fast failover, a primary that can't commit hands over after 30 s",
            "After 300 s"),
    DYNAMIC_ACCESS_RULES(
            V0_6,
            Maker.IMAGE,
            "`pg_hba` of the dynamic configuration replaces the image's rules",
            "It is ignored"),
    REST_FOR_MEMBERS(
            V0_6,
            Maker.IMAGE,
            "A REST API without other protection takes changes only from members",
            "From every client"),
    PROTECTED_COMPOSE(
            V0_6,
            Maker.COMPOSE,
            "TLS, a REST password, fast failover, poolers and backups, in the project `kumki-NUMBER`",
            "None of these, in the project `compose`"),
    VERSION_AS_TAG(V0_6, Maker.CHART, "The images' tag is the chart's version", "`latest`"),
    GROWING_VOLUMES(
            V0_6,
            Maker.CHART,
            "A new member's volume grows to the size of the others",
            "It keeps the size of the installation"),
    ASSIGNED_USER_IDS(V0_6, Maker.CHART, "OpenShift assigns the user IDs", "They are 999");

    /** What gives a new cluster this default. */
    public enum Maker {
        INIT,
        IMAGE,
        COMPOSE,
        CHART
    }

    private final Edition since;
    private final Maker maker;
    private final String now;
    private final String before;

    ChangedDefault(Edition since, Maker maker, String now, String before) {
        this.since = since;
        this.maker = maker;
        this.now = now;
        this.before = before;
    }

    public Edition since() {
        return since;
    }

    public Maker maker() {
        return maker;
    }

    /** The manual's sentence about a cluster that has this default. */
    public String now() {
        return now;
    }

    /** The manual's sentence about a cluster of an earlier edition. */
    public String before() {
        return before;
    }
}
