package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The tags that have a meaning for the agents. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum TagKey implements Key {
    SECTION(key("tags", Form.MAPPING).allowsOtherKeys()),
    NOFAILOVER(key("tags.nofailover", Form.TRUTH).means("the member never leads").byDefault(false)),
    NOSYNC(
            key("tags.nosync", Form.TRUTH)
                    .means("the member is never a synchronous standby")
                    .byDefault(false)),
    CLONEFROM(
            key("tags.clonefrom", Form.TRUTH)
                    .means("new members copy their data from this one, if it streams")
                    .byDefault(false)),
    NOLOADBALANCE(
            key("tags.noloadbalance", Form.TRUTH)
                    .means("`/replica` answers 503, so load balancers send no reads")
                    .byDefault(false)),
    NOSTREAM(
            key("tags.nostream", Form.TRUTH)
                    .means("the member replays WAL from the archive only")
                    .byDefault(false)),
    FAILOVER_PRIORITY(
            key("tags.failover_priority", Form.yamlInteger(0, Integer.MAX_VALUE).runsWithAnything())
                    .means(
                            "of members with equally good data, the highest number is promoted;"
                                    + " 0 means `nofailover`")
                    .byDefault(1)),
    SYNC_PRIORITY(
            key("tags.sync_priority", Form.yamlInteger(0, Integer.MAX_VALUE).runsWithAnything())
                    .means("higher numbers become synchronous standbys first; 0 means `nosync`")
                    .byDefault(1)),
    REPLICATEFROM(
            key("tags.replicatefrom", Form.TEXT)
                    .means("the standby to stream from, instead of the leader"));

    private final Setting setting;

    TagKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
