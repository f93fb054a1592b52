package io.kumki.agent.postgres.settings;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A standby's recovery settings: its upstream, and other sources of WAL.
 *
 * @param values by parameter name, for {@code postgresql.conf}
 * @param passLines lines of the pass file; empty without a password
 */
public record RecoverySettings(SortedMap<String, String> values, List<String> passLines) {

    public static final String CONNINFO = "primary_conninfo";
    public static final String SLOT = "primary_slot_name";

    /** Until PostgreSQL 15. */
    static final String TRIGGER = "promote_trigger_file";

    /** Parameters that are written for standbys only, never as ordinary ones. */
    public static final Set<String> NAMES =
            new TreeSet<>(
                    List.of(
                            CONNINFO,
                            SLOT,
                            "restore_command",
                            "archive_cleanup_command",
                            "recovery_end_command",
                            "recovery_min_apply_delay",
                            "recovery_target",
                            "recovery_target_action",
                            "recovery_target_inclusive",
                            "recovery_target_lsn",
                            "recovery_target_name",
                            "recovery_target_time",
                            "recovery_target_timeline",
                            "recovery_target_xid",
                            TRIGGER,
                            "trigger_file"));

    /** Clears all recovery targets, including those of included files. */
    private static final List<String> NO_TARGET =
            List.of(
                    "recovery_target",
                    "recovery_target_lsn",
                    "recovery_target_name",
                    "recovery_target_time",
                    "recovery_target_xid");

    /** Begins the {@code application_name} of a standby that must confirm no commits. */
    private static final String VOTING = "voting/";

    /**
     * No server has this slot, so none streams. Its name explains the error in PostgreSQL's log.
     */
    private static final String MISSING_SLOT = "kumki_waits_for_the_next_leader";

    private static final String TIMELINE = "recovery_target_timeline";

    private static final Map<String, String> OLD_NAMES = Map.of("trigger_file", TRIGGER);

    public RecoverySettings {
        values = java.util.Collections.unmodifiableSortedMap(new TreeMap<>(values));
        passLines = List.copyOf(passLines);
    }

    /**
     * @param before the current settings in the generated file. Their upstream stays if the target
     *     names none
     */
    public static RecoverySettings of(
            StandbyTarget target,
            PostgresConfig config,
            int major,
            SortedMap<String, String> before) {
        if (target.source() == StandbyTarget.Source.LAST_WITHOUT_CONFIRMING && !before.isEmpty()) {
            return withoutConfirming(before, config.memberName());
        }
        if (target.source() == StandbyTarget.Source.LAST_WITHOUT_STREAMING && !before.isEmpty()) {
            SortedMap<String, String> detached = new TreeMap<>(before);
            detached.put(SLOT, MISSING_SLOT);
            return new RecoverySettings(detached, List.of());
        }
        SortedMap<String, String> values = new TreeMap<>();
        config.recoveryConf()
                .forEach((name, value) -> {
                    if (!name.startsWith("recovery_target")
                            && !name.equals(CONNINFO)
                            && !name.equals(SLOT)
                            && !name.equals("standby_mode")) {
                        values.put(OLD_NAMES.getOrDefault(name, name), value);
                    }
                });
        if (major >= 16) {
            values.remove(TRIGGER);
        }
        values.put(TIMELINE, "latest");
        NO_TARGET.forEach(name -> values.put(name, ""));
        target.archive().ifPresent(archive -> putArchive(values, archive));
        if (target.upstream().isPresent()) {
            Upstream upstream = target.upstream().get();
            values.put(
                    CONNINFO,
                    conninfo(upstream, config, major)
                            .with("application_name", name(target, config))
                            .text());
            upstream.slot().ifPresent(slot -> values.put(SLOT, slot));
            return new RecoverySettings(
                    values, PgPass.lines(upstream.host(), upstream.port(), config.replication()));
        }
        boolean last = target.source() == StandbyTarget.Source.LAST;
        for (String name : last ? List.of(CONNINFO, SLOT) : List.<String>of()) {
            if (!before.getOrDefault(name, "").isEmpty()) {
                values.put(name, before.get(name));
            }
        }
        return new RecoverySettings(values, List.of());
    }

    private static String name(StandbyTarget target, PostgresConfig config) {
        return target.applicationName().orElse(ApplicationNames.of(config.memberName()));
    }

    /**
     * The standby settings that stay in the file after a promotion. Only a start can change them,
     * so removing one would cause a pending restart and an error at every reload. A primary ignores
     * them.
     *
     * @param written the standby's settings. With a recovery target none stays, because it must not
     *     be used again
     */
    static SortedMap<String, String> afterPromotion(SortedMap<String, String> written, int major) {
        SortedMap<String, String> fixed = new TreeMap<>(written);
        fixed.keySet()
                .removeIf(name ->
                        !name.equals(TIMELINE)
                                && !NO_TARGET.contains(name)
                                && !(major < 13 && (name.equals(CONNINFO) || name.equals(SLOT)))
                                && !(major < 14 && name.equals("restore_command")));
        boolean target =
                NO_TARGET.stream().anyMatch(name -> !fixed.getOrDefault(name, "").isEmpty());
        return target ? new TreeMap<>() : fixed;
    }

    /**
     * For a restored backup that leaves recovery at its target.
     *
     * @param configured {@code recovery_conf} of a bootstrap method; names of before PostgreSQL 12
     *     are understood
     */
    public static SortedMap<String, String> ofBackup(Map<?, ?> configured, int major) {
        SortedMap<String, String> values = new TreeMap<>();
        configured.forEach((key, value) -> {
            String name = String.valueOf(key);
            if (name.equals("pause_at_recovery_target")) {
                values.put(
                        "recovery_target_action",
                        "true".equals(String.valueOf(value)) ? "pause" : "promote");
            } else if (value != null && !name.equals("standby_mode")) {
                values.put(OLD_NAMES.getOrDefault(name, name), value.toString());
            }
        });
        if (major >= 16) {
            values.remove(TRIGGER);
        }
        values.putIfAbsent("recovery_target_action", "promote");
        return values;
    }

    /** Only the name changes. Without an upstream a restarted standby reports no received WAL. */
    private static RecoverySettings withoutConfirming(
            SortedMap<String, String> before, String member) {
        SortedMap<String, String> values = new TreeMap<>(before);
        values.computeIfPresent(
                CONNINFO,
                (_, text) ->
                        text.isEmpty()
                                ? text
                                : ConnInfo.lenient(text)
                                        .with("application_name", VOTING + member)
                                        .text());
        return new RecoverySettings(values, List.of());
    }

    /** Whether commits can wait for a standby with this {@code primary_conninfo}. */
    public static boolean confirms(String conninfo) {
        return !conninfo.isEmpty()
                && !ConnInfo.lenient(conninfo)
                        .get("application_name")
                        .orElse("")
                        .startsWith(VOTING);
    }

    private static void putArchive(
            SortedMap<String, String> values, StandbyTarget.Archive archive) {
        archive.restoreCommand().ifPresent(text -> values.put("restore_command", text));
        archive.archiveCleanupCommand()
                .ifPresent(text -> values.put("archive_cleanup_command", text));
        archive.recoveryMinApplyDelay()
                .ifPresent(
                        delay -> values.put("recovery_min_apply_delay", delay.toMillis() + "ms"));
    }

    static ConnInfo conninfo(Upstream upstream, PostgresConfig config, int major) {
        ConnInfo info =
                ConnInfo.to(
                                upstream.host(),
                                upstream.port(),
                                upstream.database().isEmpty()
                                        ? config.listen().database()
                                        : upstream.database(),
                                config.replication())
                        .withDefault("sslmode", "prefer")
                        .withDefault("gssencmode", "prefer")
                        .withDefault("channel_binding", "prefer")
                        .withDefault("sslnegotiation", "postgres");
        if (config.replication().password().isPresent()) {
            info = info.with("passfile", config.files().pgpass().toString());
        }
        Optional<String> kerberos = config.sockets().krbsrvname();
        if (kerberos.isPresent()) {
            info = info.with("krbsrvname", kerberos.get());
        }
        if (upstream.host().contains(",") && upstream.slot().isPresent()) {
            info = info.toPrimary(major);
        }
        // No time-out covers a WAL receiver's login, and only for a member does a failover end it.
        // PostgreSQL 12 would need a restart for the new value.
        if (upstream.member().isEmpty() && major >= 13) {
            info = info.forDownloads(config.parameters().get("wal_receiver_timeout"));
        }
        return info.forMajor(major);
    }
}
