package io.kumki.dcs.cluster;

import io.kumki.dcs.cluster.SettingType.Count;
import io.kumki.dcs.cluster.SettingType.Flag;
import io.kumki.dcs.cluster.SettingType.ListOfMappings;
import io.kumki.dcs.cluster.SettingType.LoopTime;
import io.kumki.dcs.cluster.SettingType.Mapping;
import io.kumki.dcs.cluster.SettingType.Remote;
import io.kumki.dcs.cluster.SettingType.Scalar;
import io.kumki.dcs.cluster.SettingType.Synchronous;
import io.kumki.dcs.cluster.SettingType.TimeSpan;
import io.kumki.dcs.cluster.SettingType.TimeSpan.Shortest;
import io.kumki.dcs.cluster.SettingType.Timeout;
import io.kumki.dcs.cluster.SettingType.Unsupported;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The one description of each top-level key of the dynamic configuration. The key is the constant's
 * name in lower case.
 *
 * <p>The known keys, the warnings about values, {@code --validate-config}, {@code --dry-run} and
 * {@code docs/reference/settings.md} all come from here. A new setting is a constant here, and a
 * component of {@link ClusterSettings} through which the rules read it.
 */
@SuppressWarnings("ImmutableEnumChecker") // the fields are records and unmodifiable lists
public enum ClusterSetting {
    /** Shorter leases leave no room for one read, one renewal and a stop of the server. */
    TTL(
            new LoopTime(5, 30),
            "length of the leader's lease in seconds. At least 20 while any member runs Patroni"),
    LOOP_WAIT(new LoopTime(1, 10), "seconds between two loop iterations"),
    RETRY_TIMEOUT(new LoopTime(3, 10), "seconds that a call to etcd or PostgreSQL may take"),
    MAXIMUM_LAG_ON_FAILOVER(
            Count.from(0, 1_048_576),
            "a standby that is more bytes behind isn't promoted automatically"),
    MAXIMUM_LAG_TIMEOUT(
            new Timeout(0, 0),
            "seconds without a leader after which the best standby is promoted although it lags more. **That loses commits.** 0: never"),
    MAXIMUM_LAG_ON_SYNCNODE(
            Count.from(Long.MIN_VALUE, -1),
            new Validation.From(-1),
            "a synchronous standby that is more bytes behind is replaced; -1: never"),
    CHECK_TIMELINE(
            new Flag(),
            new Validation.None(),
            "a standby on an older timeline than the cluster's isn't promoted automatically"),
    MAX_TIMELINES_HISTORY(
            Count.from(0, 0),
            new Validation.None(),
            "entries that `kumkictl history` keeps; 0: up to the [limit](configuration.md#limits) of 10,000"),
    FAILSAFE_MODE(
            new Flag(),
            new Validation.None(),
            "the primary [continues without etcd](../options/failsafe.md) while all members answer. The leader writes `true` if the key is absent"),
    FAST_FAILOVER(
            new Flag(true),
            new Validation.None(),
            "in a synchronous mode, the standbys [replace a dead machine](../options/fast-failover.md) without waiting for its lease"),
    PAUSE(
            new Flag(),
            new Validation.None(),
            "[maintenance mode](../tasks/operate.md#maintenance-mode)"),
    SLOTS(
            new Mapping(SettingType.IGNORED),
            new Validation.None(),
            "[permanent replication slots](../options/slots.md)",
            "permanent_slots",
            "permanent_replication_slots"),
    IGNORE_SLOTS(new ListOfMappings(), new Validation.None(), "slots that the agent leaves alone"),
    MEMBER_SLOTS_TTL(
            new TimeSpan(Shortest.ZERO, Duration.ofMinutes(30)),
            "how long the slot of an absent member is kept"),
    /** A member records only 20 crashes, so a higher limit would never be reached. */
    CRASH_LOOP_LIMIT(
            new Count(0, 20, 3),
            "number of crashes that make a [crash loop](../trouble/crashes.md); 0: never"),
    CRASH_LOOP_WINDOW(
            new TimeSpan(Shortest.ABOVE_ZERO, Duration.ofMinutes(10)),
            "time within which those crashes count"),
    POSTGRESQL(new Mapping(SettingType.REFUSED), ""),
    PRIMARY_START_TIMEOUT(
            new Timeout(0, 300),
            "seconds that a primary may take to start before another member takes over; 0: at once",
            "master_start_timeout"),
    PRIMARY_STALL_TIMEOUT(
            new Timeout(0, 0),
            "seconds that a running or recovering primary may be [unable to commit](../trouble/crashes.md#a-primary-that-cant-commit) before another member takes over; 0: at most 10 with `fast_failover`, otherwise `primary_start_timeout`"),
    DEFAULT_STALL_TIMEOUT(
            new Timeout(0, 0),
            "takes the place of a missing `primary_stall_timeout` while fast failover is off"),
    PRIMARY_STOP_TIMEOUT(
            new Timeout(Long.MIN_VALUE, 0),
            new Validation.From(0),
            "in synchronous mode, seconds until a clean stop of the primary is cut short; 0: only if it [makes no progress](../tasks/operate.md#stop-and-start)",
            "master_stop_timeout"),
    STANDBY_CLUSTER(new Remote(), ""),
    SYNCHRONOUS_MODE(
            new Synchronous(),
            "whether commits [wait for standbys](../options/synchronous.md). The leader writes this default once no member runs Patroni"),
    SYNCHRONOUS_MODE_STRICT(new Flag(), "commits also wait while there is no standby"),
    SYNCHRONOUS_NODE_COUNT(
            Count.from(0, 1),
            new Validation.From(1),
            "number of standbys that confirm each commit"),
    SYNCHRONOUS_CROSS_SITE(
            new SettingType.SiteChoice(),
            "in which [sites](../options/sites.md) the synchronous standbys are"),
    MANAGE_SYNCHRONIZED_STANDBY_SLOTS(
            new Flag(),
            "in a synchronous mode, the consumers of [failover slots](../options/slots.md#postgresqls-own-slot-synchronisation) wait for the synchronous standbys"),
    POOL_MODE(
            new SettingType.PoolModeName(),
            "the [mode](../tasks/pooler.md#transaction-mode) of each pooler that has no `pgbouncer.pool_mode`"),
    ETCD_SITES(
            new SettingType.SiteNames(),
            "the sites of the etcd servers that share no host with a member, by etcd's name or host"),
    DYNAMIC_PG_HBA(
            new Flag(),
            "in the image, the cluster's `pg_hba` [replaces the default rules](container-details.md#passwords-and-access)"),
    REST_MEMBERS_ONLY(
            new Flag(true),
            "a REST API without other protection [takes changes only from members' machines and `kumkictl`](../tasks/security.md#the-rest-api)"),
    PREWARM(
            new Flag(true),
            "a standby that may take over [reads what the primary uses](../options/prewarm.md)"),
    EDITION(new Unsupported(), "a record of Kumki 0.7.0, which the leader removes from etcd"),
    PRIMARY_RACE_BACKOFF(new Unsupported(), "no election waits for it; causes a warning");

    /**
     * What {@code --validate-config} accepts. For keys that Patroni has too, it follows Patroni's
     * check.
     */
    public sealed interface Validation {
        /** The type and its range. */
        record ByType() implements Validation {}

        /** A number with another lower limit than the type's. */
        record From(long least) implements Validation {}

        /** Anything. */
        record None() implements Validation {}
    }

    private final String key = name().toLowerCase(Locale.ROOT);
    private final SettingType type;
    private final Validation validation;
    private final String meaning;
    private final List<String> olderKeys;

    ClusterSetting(SettingType type, String meaning, String... olderKeys) {
        this(type, new Validation.ByType(), meaning, olderKeys);
    }

    ClusterSetting(SettingType type, Validation validation, String meaning, String... olderKeys) {
        this.type = type;
        this.validation = validation;
        this.meaning = meaning;
        this.olderKeys = List.of(olderKeys);
    }

    public String key() {
        return key;
    }

    public SettingType type() {
        return type;
    }

    public Validation validation() {
        return validation;
    }

    /** The setting's sentence in the manual; empty for a section whose keys have their own. */
    public String meaning() {
        return meaning;
    }

    public List<String> olderKeys() {
        return olderKeys;
    }

    /** The current key, and then the older ones. */
    public Stream<String> keys() {
        return Stream.concat(Stream.of(key), olderKeys.stream());
    }

    /**
     * What members use under a dynamic configuration, as people write it: a flag, a number, seconds
     * or a word.
     *
     * @throws ClassCastException unless the type is a {@link Scalar}
     */
    public Object plainValue(Map<String, ? extends @Nullable Object> config) {
        // the leader writes the first of these keys, and applies the second without writing it
        boolean onIfAbsent = this == SYNCHRONOUS_MODE || this == MANAGE_SYNCHRONIZED_STANDBY_SLOTS;
        return switch (read(onIfAbsent && config.get(key) == null ? Map.of(key, true) : config)) {
            case Duration time -> time.toSeconds();
            case Enum<?> word -> word.name().toLowerCase(Locale.ROOT);
            case Object other -> other;
        };
    }

    boolean flag(Map<String, ? extends @Nullable Object> config) {
        return (Boolean) read(config);
    }

    /** Empty if the key is absent. */
    public Optional<Boolean> writtenFlag(Map<String, ? extends @Nullable Object> config) {
        return Optional.ofNullable(config.get(key)).map(_ -> flag(config));
    }

    long number(Map<String, ? extends @Nullable Object> config) {
        return (Long) read(config);
    }

    int count(Map<String, ? extends @Nullable Object> config) {
        return Math.clamp(number(config), 0, Integer.MAX_VALUE);
    }

    Duration duration(Map<String, ? extends @Nullable Object> config) {
        return (Duration) read(config);
    }

    Object read(Map<String, ? extends @Nullable Object> config) {
        Object written = config.get(key);
        for (String older : olderKeys) {
            written = written != null ? written : config.get(older);
        }
        return ((Scalar) type).read(written);
    }
}
