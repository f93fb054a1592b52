package io.kumki.dcs.cluster;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the dynamic configuration that steer the HA loop, as members use them. {@link
 * ClusterSetting} describes each.
 *
 * @param timing lease length, turn length, budget of one store operation; already adjusted to their
 *     rule
 * @param maximumLagOnFailover bytes; a member that lags more may not win an automatic election
 * @param maximumLagTimeout how long that limit may keep the cluster without a leader; zero:
 *     indefinitely
 * @param maxTimelinesHistory newest history entries kept; 0 keeps all
 * @param primaryStartTimeout how long a holder may need to come back after a crash; zero: fail over
 *     at once
 * @param primaryStallTimeout how long a running primary may be unable to commit; zero: not set
 * @param defaultStallTimeout the same limit without fast failover; zero if {@code
 *     primary_stall_timeout} is there, even as 0
 * @param primaryStopTimeout limit for stopping a primary in synchronous mode; zero: none
 * @param checkTimeline refuse candidates on an older timeline
 * @param fastFailover never true outside the synchronous modes
 * @param manageSynchronizedStandbySlots empty if the key is absent
 * @param standbyCluster the remote this cluster follows as a whole
 * @param memberSlotsTtl how long the slot of an absent member is kept; zero: not at all
 * @param crashLoop when repeated crashes of a primary count as a crash loop
 * @param etcdSites by the name or the host of an etcd server
 */
public record ClusterSettings(
        Timing timing,
        long maximumLagOnFailover,
        Duration maximumLagTimeout,
        long maximumLagOnSyncnode,
        int maxTimelinesHistory,
        Duration primaryStartTimeout,
        Duration primaryStallTimeout,
        Duration defaultStallTimeout,
        Duration primaryStopTimeout,
        boolean checkTimeline,
        boolean failsafeMode,
        boolean fastFailover,
        boolean pause,
        SynchronousMode synchronousMode,
        boolean synchronousModeStrict,
        int synchronousNodeCount,
        Optional<Boolean> manageSynchronizedStandbySlots,
        Optional<StandbyCluster> standbyCluster,
        Duration memberSlotsTtl,
        CrashLoop crashLoop,
        CrossSite synchronousCrossSite,
        SortedMap<String, Site> etcdSites,
        boolean dynamicPgHba,
        boolean restMembersOnly,
        boolean prewarm) {

    /**
     * {@code crash_loop_limit} crashes within {@code crash_loop_window}.
     *
     * @param crashes 0: crashes are never counted
     */
    public record CrashLoop(int crashes, Duration window) {}

    /** Whether commits wait for standbys, and for which. */
    public enum SynchronousMode {
        OFF,
        ON,
        QUORUM
    }

    /**
     * {@code ttl}, {@code loop_wait}, {@code retry_timeout}; {@code loop_wait + 2 * retry_timeout
     * <= ttl}.
     */
    public record Timing(Duration ttl, Duration loopWait, Duration retryTimeout) {
        public static final Timing DEFAULT = of(Map.of());

        /**
         * Adjusts the times to their rule. A turn may need one timeout to read and one to renew
         * before the previous lease expires.
         */
        static Timing of(Map<String, ? extends @Nullable Object> values) {
            long ttl = ClusterSetting.TTL.duration(values).toSeconds();
            long loopWait = ClusterSetting.LOOP_WAIT.duration(values).toSeconds();
            long retry = ClusterSetting.RETRY_TIMEOUT.duration(values).toSeconds();
            if (1 + 2 * retry > ttl) {
                loopWait = 1;
                retry = (ttl - 1) / 2;
            } else if (loopWait + 2 * retry > ttl) {
                loopWait = ttl - 2 * retry;
            }
            return new Timing(
                    Duration.ofSeconds(ttl),
                    Duration.ofSeconds(loopWait),
                    Duration.ofSeconds(retry));
        }
    }

    /**
     * The remote primary of a standby cluster; all parts optional, but at least one of the first
     * three is set.
     *
     * @param overwriteFrom the remote, as {@link #address}, that may overwrite what only this
     *     cluster has
     */
    public record StandbyCluster(
            Optional<String> host,
            Optional<Integer> port,
            Optional<String> restoreCommand,
            Optional<String> primarySlotName,
            Optional<String> archiveCleanupCommand,
            Optional<String> recoveryMinApplyDelay,
            java.util.List<String> createReplicaMethods,
            Optional<String> overwriteFrom,
            Optional<String> applicationName) {

        /** {@code HOST:PORT}; empty if WAL comes only from an archive. */
        public Optional<String> address() {
            return host.isEmpty() && port.isEmpty()
                    ? Optional.empty()
                    : Optional.of(host.orElse("localhost") + ":" + port.orElse(5432));
        }
    }

    /**
     * Present if {@code primary_stall_timeout} makes a fast failover wait longer for a sick disk.
     */
    public Optional<String> stallLimitBesideFastFailover() {
        return fastFailover && primaryStallTimeout.compareTo(FAST_STALL_LIMIT) > 0
                ? Optional.of(
                        "primary_stall_timeout is %d, so fast failover waits that many seconds for a hung or full disk, instead of at most %d"
                                .formatted(
                                        primaryStallTimeout.toSeconds(),
                                        FAST_STALL_LIMIT.toSeconds()))
                : Optional.empty();
    }

    /** How long a primary may be unable to commit with {@code fast_failover}. */
    public static final Duration FAST_STALL_LIMIT = Duration.ofSeconds(10);

    /** The built-in defaults. */
    public static final ClusterSettings DEFAULT = of(Map.of());

    /** Reads the settings of a stored dynamic configuration; never fails. */
    public static ClusterSettings of(DynamicConfig config) {
        return of(config.values());
    }

    /** Reads the settings of a dynamic configuration given as nested maps; never fails. */
    public static ClusterSettings of(Map<String, ?> values) {
        Optional<StandbyCluster> standbyCluster =
                StandbySection.read(values.get(StandbySection.KEY));
        boolean strict = ClusterSetting.SYNCHRONOUS_MODE_STRICT.flag(values);
        SynchronousMode mode =
                standbyCluster.isPresent()
                        ? SynchronousMode.OFF
                        : (SynchronousMode) ClusterSetting.SYNCHRONOUS_MODE.read(values);
        return new ClusterSettings(
                Timing.of(values),
                ClusterSetting.MAXIMUM_LAG_ON_FAILOVER.number(values),
                ClusterSetting.MAXIMUM_LAG_TIMEOUT.duration(values),
                ClusterSetting.MAXIMUM_LAG_ON_SYNCNODE.number(values),
                ClusterSetting.MAX_TIMELINES_HISTORY.count(values),
                ClusterSetting.PRIMARY_START_TIMEOUT.duration(values),
                ClusterSetting.PRIMARY_STALL_TIMEOUT.duration(values),
                values.get(ClusterSetting.PRIMARY_STALL_TIMEOUT.key()) == null
                        ? ClusterSetting.DEFAULT_STALL_TIMEOUT.duration(values)
                        : Duration.ZERO,
                ClusterSetting.PRIMARY_STOP_TIMEOUT.duration(values),
                ClusterSetting.CHECK_TIMELINE.flag(values),
                ClusterSetting.FAILSAFE_MODE.flag(values),
                mode != SynchronousMode.OFF && ClusterSetting.FAST_FAILOVER.flag(values),
                ClusterSetting.PAUSE.flag(values),
                mode,
                strict,
                Math.max(ClusterSetting.SYNCHRONOUS_NODE_COUNT.count(values), strict ? 1 : 0),
                ClusterSetting.MANAGE_SYNCHRONIZED_STANDBY_SLOTS.writtenFlag(values),
                standbyCluster,
                ClusterSetting.MEMBER_SLOTS_TTL.duration(values),
                new CrashLoop(
                        ClusterSetting.CRASH_LOOP_LIMIT.count(values),
                        ClusterSetting.CRASH_LOOP_WINDOW.duration(values)),
                (CrossSite) ClusterSetting.SYNCHRONOUS_CROSS_SITE.read(values),
                SettingType.SiteNames.read(values.get(ClusterSetting.ETCD_SITES.key())),
                ClusterSetting.DYNAMIC_PG_HBA.flag(values),
                ClusterSetting.REST_MEMBERS_ONLY.flag(values),
                ClusterSetting.PREWARM.flag(values));
    }
}
