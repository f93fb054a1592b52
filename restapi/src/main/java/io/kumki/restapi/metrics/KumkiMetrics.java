package io.kumki.restapi.metrics;

import io.kumki.dcs.cluster.Volumes;
import io.kumki.restapi.BackupStatus;
import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.Delays;
import io.kumki.restapi.DumpStatus;
import io.kumki.restapi.LoopMetrics;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.PoolerStatus;
import io.kumki.restapi.Verification;
import io.kumki.restapi.VerificationStatus;
import io.kumki.restapi.WatchdogMetrics;
import io.kumki.restapi.documents.CitusDocument;
import io.kumki.restapi.probes.Probes;
import io.micrometer.core.instrument.MeterRegistry;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.Optional;

/** The {@code kumki_*} gauges and counters that are derived from the node's snapshot. */
final class KumkiMetrics {

    private static final double NANOS_PER_SECOND = 1e9;

    private final SampledMeters meters;

    KumkiMetrics(MeterRegistry registry) {
        this.meters = new SampledMeters(registry);
    }

    void update(Probes probes, LoopMetrics loop) {
        meters.replaceAll(() -> {
            loop(loop);
            lease(probes, loop);
            standby(probes.node().server());
            slots(probes, loop);
            loop.watchdog().ifPresent(this::watchdog);
            meters.gauge(
                    "kumki_lease_guard_running",
                    "1 if the lease guard runs",
                    loop.leaseGuardRuns() ? 1 : 0);
            condition(probes.node().condition());
            probes.citus().ifPresent(this::citus);
            probes.backup().filter(BackupStatus::onDuty).ifPresent(this::backup);
            probes.backup().map(BackupStatus::verification).ifPresent(this::verification);
            probes.dumps().ifPresent(this::dumps);
            probes.pooler().ifPresent(this::pooler);
            probes.slicesFailing().ifPresent(this::slices);
            jvm();
        });
    }

    private void loop(LoopMetrics loop) {
        meters.counter("kumki_loop_turns_total", "Loop iterations", loop.turns());
        meters.gauge(
                "kumki_loop_last_turn_seconds",
                "Duration of the last loop iteration",
                loop.lastTurnNanos() / NANOS_PER_SECOND);
        loop.decisionsByRule()
                .forEach((rule, count) ->
                        meters.counter(
                                "kumki_decisions_total", "Decisions by rule", count, "rule", rule));
        meters.counter(
                "kumki_store_failures_total",
                "Reads and lease renewals that got no usable answer from etcd",
                loop.storeFailures());
    }

    private void lease(Probes probes, LoopMetrics loop) {
        long now = probes.nowNanos();
        long end =
                probes.leads() ? probes.node().leadership().validUntilNanos().orElseThrow() : now;
        meters.gauge(
                "kumki_lease_left_seconds",
                "Time until this member's leader lease ends, 0 without one",
                (end - now) / NANOS_PER_SECOND);
        loop.timings()
                .lastRenewalNanos()
                .ifPresent(sent ->
                        meters.gauge(
                                "kumki_lease_renewal_age_seconds",
                                "Time since the last successful lease renewal was sent",
                                Math.max(0, now - sent) / NANOS_PER_SECOND));
        meters.gauge(
                "kumki_lease_left_at_renewal_seconds",
                "Time left on the lease when its last renewal was sent, 0 without one",
                loop.leaseLeftNanos().orElse(0) / NANOS_PER_SECOND);
    }

    private void standby(NodeSnapshot.ServerStatus server) {
        meters.gauge(
                "kumki_standby_stalled_seconds",
                "How long this standby has made no progress although the leader is ahead",
                server.standstill().map(s -> s.time().toNanos()).orElse(0L) / NANOS_PER_SECOND);
        server.copying().ifPresent(this::baseBackup);
    }

    private void baseBackup(NodeSnapshot.CloneProgress copy) {
        String[] tags = {"method", copy.method(), "source", copy.source()};
        meters.gauge("kumki_clone_bytes", "Bytes copied so far", copy.bytes(), tags);
        copy.totalBytes()
                .ifPresent(total ->
                        meters.gauge("kumki_clone_total_bytes", "Bytes to copy", total, tags));
        meters.gauge(
                "kumki_clone_running_seconds", "Time since copying began", copy.seconds(), tags);
    }

    private void slots(Probes probes, LoopMetrics loop) {
        loop.slotsReady()
                .forEach((slot, ready) ->
                        meters.gauge(
                                "kumki_slot_failover_ready",
                                "1 if this logical slot would survive a promotion now",
                                ready ? 1 : 0,
                                "slot",
                                slot));
        for (String slot : probes.lostSlots().keySet()) {
            meters.gauge(
                    "kumki_slot_lost",
                    "1 if this logical slot is lost and its consumer must copy the data again",
                    1,
                    "slot",
                    slot);
        }
    }

    private void condition(NodeSnapshot.Condition condition) {
        meters.gauge(
                "kumki_multiple_primaries",
                "Members that are primaries at the same time, 0 if at most one is",
                condition.primaries().size());
        meters.gauge(
                "kumki_primary_crashes",
                "Crashes of this member's primary within crash_loop_window",
                condition.crashes());
        meters.gauge(
                "kumki_archiver_stuck",
                "1 if the primary's archiver is stuck on a WAL segment",
                condition.volumes().archiverStuck().isPresent() ? 1 : 0);
        meters.gauge(
                "kumki_archive_backlog_seconds",
                "How long the oldest WAL segment has waited for the archiver",
                condition.delays().archiveBacklog().toSeconds());
        condition
                .delays()
                .estimates()
                .forEach((event, time) ->
                        meters.gauge(
                                "kumki_estimated_pause_seconds",
                                "How long this event would stop writes now",
                                Delays.seconds(time),
                                "event",
                                event));
        condition.volumes().data().ifPresent(volume -> volume(volume, "volume", "data"));
        condition.volumes().wal().ifPresent(volume -> volume(volume, "volume", "wal"));
    }

    private void volume(Volumes.Volume volume, String... tags) {
        meters.gauge(
                "kumki_volume_free_bytes",
                "Space available to PostgreSQL",
                volume.freeBytes(),
                tags);
        meters.gauge("kumki_volume_total_bytes", "Size of the volume", volume.totalBytes(), tags);
        meters.gauge(
                "kumki_volume_full_in_seconds",
                "Time until the volume is full at the recent rate, +Inf if it isn't filling up",
                volume.fullIn()
                        .map(time -> (double) time.toSeconds())
                        .orElse(Double.POSITIVE_INFINITY),
                tags);
    }

    private void backup(BackupStatus backup) {
        meters.gauge(
                "kumki_backup_last_success_timestamp_seconds",
                "When the newest backup ended, 0 without one",
                backup.lastSuccess().map(time -> (double) time.getEpochSecond()).orElse(0.0));
        meters.gauge(
                "kumki_backup_running",
                "1 while a backup runs",
                backup.running().isPresent() ? 1 : 0);
        meters.gauge(
                "kumki_backup_failing",
                "1 if the last attempt failed",
                backup.error().isPresent() ? 1 : 0);
    }

    private void verification(VerificationStatus status) {
        Optional<Verification> verdict = status.lastVerdict();
        meters.gauge(
                "kumki_backup_verify_running",
                "1 while this member verifies a backup",
                status.step().isPresent() ? 1 : 0);
        meters.gauge(
                "kumki_backup_verify_interval_seconds",
                "The time between scheduled verifications, 0 without a schedule",
                status.interval().map(time -> (double) time.toSeconds()).orElse(0.0));
        meters.gauge(
                "kumki_backup_verify_could_not_run",
                "1 if this member's last verification neither passed nor failed",
                status.last().equals(verdict) ? 0 : 1);
        meters.gauge(
                "kumki_backup_verify_last_timestamp_seconds",
                "When a verification last passed or failed on this member, 0 if none has",
                verdict.map(last -> (double) last.ended().getEpochSecond()).orElse(0.0));
        meters.gauge(
                "kumki_backup_verify_failing",
                "1 if this member's last completed verification failed",
                verdict.filter(last -> last.outcome() == Verification.Outcome.FAILED).isPresent()
                        ? 1
                        : 0);
        verdict.flatMap(Verification::restoreTime)
                .ifPresent(time ->
                        meters.gauge(
                                "kumki_backup_verify_restore_seconds",
                                "How long the last test restore took",
                                time.toNanos() / NANOS_PER_SECOND));
        verdict.flatMap(Verification::reached)
                .ifPresent(time ->
                        meters.gauge(
                                "kumki_backup_verify_reached_timestamp_seconds",
                                "The time that the last test restore reached",
                                (double) time.getEpochSecond()));
    }

    private void dumps(DumpStatus dumps) {
        meters.gauge(
                "kumki_dump_last_success_timestamp_seconds",
                "When this member's last complete dumps began, 0 without any",
                dumps.lastSuccess().map(time -> (double) time.getEpochSecond()).orElse(0.0));
        meters.gauge(
                "kumki_dump_failing",
                "1 if the last scheduled dump failed",
                dumps.error().isPresent() ? 1 : 0);
        meters.gauge(
                "kumki_dump_overdue",
                "1 after two intervals without complete dumps",
                dumps.overdue() ? 1 : 0);
        meters.gauge(
                "kumki_dump_nothing_matches",
                "1 if the filter matches no database",
                dumps.nothingMatches() ? 1 : 0);
    }

    private void slices(boolean failing) {
        meters.gauge(
                "kumki_endpoint_slices_failing",
                "1 if the last update of an EndpointSlice failed",
                failing ? 1 : 0);
    }

    private void pooler(PoolerStatus pooler) {
        meters.gauge(
                "kumki_pooler_problems",
                "The pooler's problems listed by /patroni",
                pooler.problems().size());
        pooler.ports().forEach((name, port) -> poolerPort(port, "port", name));
    }

    private void poolerPort(PoolerStatus.Port port, String... tags) {
        PoolerStatus.Counts counts = port.counts();
        meters.gauge(
                "kumki_pooler_up",
                "1 if PgBouncer answers",
                port.state() == PoolerStatus.State.DOWN ? 0 : 1,
                tags);
        meters.gauge(
                "kumki_pooler_held",
                "1 while clients are held",
                port.state() == PoolerStatus.State.HELD ? 1 : 0,
                tags);
        meters.gauge(
                "kumki_pooler_pools", "Pairs of database and role in use", counts.pools(), tags);
        meters.gauge("kumki_pooler_clients", "Connected clients", counts.clients(), tags);
        meters.gauge(
                "kumki_pooler_waiting_clients",
                "Clients that wait for a server connection",
                counts.waiting(),
                tags);
        meters.gauge("kumki_pooler_servers", "Server connections", counts.servers(), tags);
        meters.gauge(
                "kumki_pooler_longest_wait_seconds",
                "How long the first waiting client has waited",
                counts.longestWaitMillis() / 1e3,
                tags);
    }

    private void citus(CitusStatus citus) {
        boolean heldBack = citus.registration().filter(r -> r.heldBack().isPresent()).isPresent();
        meters.gauge(
                "kumki_citus_group", "This node's group, 0 for the coordinator", citus.group());
        meters.gauge("kumki_citus_groups", "Groups that this node sees", citus.groups().size());
        meters.gauge(
                "kumki_citus_groups_without_primary",
                "Groups without a running primary",
                CitusDocument.groupsWithoutPrimary(citus));
        meters.gauge(
                "kumki_citus_groups_unregistered",
                "Groups whose running primary isn't in pg_dist_node",
                CitusDocument.unregisteredGroups(citus));
        meters.gauge(
                "kumki_citus_held_back",
                "1 while queries wait for a group's new primary",
                heldBack ? 1 : 0);
        meters.gauge("kumki_citus_problems", "Problems listed by /citus", citus.problems().size());
    }

    private void watchdog(WatchdogMetrics watchdog) {
        meters.gauge(
                "kumki_watchdog_armed", "1 if the watchdog is armed", watchdog.armed() ? 1 : 0);
        meters.gauge(
                "kumki_watchdog_timeout_seconds",
                "Time from a keep-alive to the reset of the machine, 0 while not armed",
                watchdog.timeoutSeconds());
        meters.counter(
                "kumki_watchdog_failures_total",
                "Failures to arm the watchdog or to keep it alive",
                watchdog.failures());
    }

    /** Totals that dashboards use. Micrometer's binders report by pool and under other names. */
    private void jvm() {
        MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
        MemoryUsage other = ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage();
        meters.gauge("kumki_jvm_heap_used_bytes", "Java heap in use", heap.getUsed());
        meters.gauge("kumki_jvm_heap_max_bytes", "Limit of the Java heap", heap.getMax());
        meters.gauge(
                "kumki_jvm_nonheap_used_bytes", "JVM memory outside the heap", other.getUsed());
        meters.gauge(
                "kumki_jvm_threads",
                "Platform threads",
                ManagementFactory.getThreadMXBean().getThreadCount());
        long collections = 0;
        long millis = 0;
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            collections += Math.max(0, collector.getCollectionCount());
            millis += Math.max(0, collector.getCollectionTime());
        }
        meters.counter("kumki_jvm_gc_collections_total", "Garbage collections", collections);
        meters.counter("kumki_jvm_gc_seconds_total", "Time spent collecting garbage", millis / 1e3);
    }
}
