package io.kumki.agent.postgres;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.process.Heartbeat;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.model.Upstream;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses this member's {@code application_name} at the remote of a standby cluster. It is the
 * member's name, unless it could then confirm commits in place of a member of the remote. In that
 * case it is {@code SCOPE/NAME}, which stays for as long as this member follows that remote.
 *
 * <p>The remote's members are recognised by their slots. A primary has no slot for itself, so a
 * slot with any name of this site counts. The check repeats, because members come and go.
 * Thread-safe.
 */
final class NameAtRemote {
    private static final Logger LOG = LoggerFactory.getLogger(NameAtRemote.class);
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(5);

    /** Saves a second connection under another name, but must not delay an election. */
    private static final Duration FIRST_WAIT = Duration.ofSeconds(1);

    /** The first version that shows slots over a replication connection. */
    private static final int READS_SLOTS = 15;

    private volatile List<MemberName> members = List.of();
    private final Map<Upstream, String> chosen = new ConcurrentHashMap<>();
    private final Set<String> logged = ConcurrentHashMap.newKeySet();
    private @Nullable Upstream asked;
    private PeriodicWork checks = newChecks();

    void membersAre(List<MemberName> names) {
        members = names;
    }

    /**
     * @param before the current {@code primary_conninfo}
     */
    synchronized String choose(PostgresConfig config, Upstream remote, ConnInfo before) {
        Optional<String> used =
                before.get("application_name")
                        .filter(_ ->
                                before.get("host").equals(Optional.of(remote.host()))
                                        && before.get("port")
                                                .equals(
                                                        Optional.of(
                                                                Integer.toString(remote.port()))));
        if (used.equals(Optional.of(scoped(config)))) {
            chosen.put(remote, scoped(config));
        }
        if (scoped(config).equals(chosen.get(remote))) {
            return scoped(config);
        }
        Optional<String> plain = used.filter(ApplicationNames.of(config.memberName())::equals);
        boolean first = !remote.equals(asked);
        if (first) {
            // a check of the previous remote may still be waiting for it
            asked = remote;
            checks = newChecks();
        }
        if (checks.startIfDue(INTERVAL, () -> ask(config, remote))) {
            try {
                checks.awaitEnd(first || used.isEmpty() ? FIRST_WAIT : Duration.ZERO);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
        return chosen.getOrDefault(
                remote, plain.orElse(ApplicationNames.atRemote("unchecked", config.memberName())));
    }

    private static PeriodicWork newChecks() {
        return new PeriodicWork(
                Background.virtual("name-at-remote"),
                LOG,
                "can't check whether the remote has a member of this name; trying again");
    }

    private static String scoped(PostgresConfig config) {
        return ApplicationNames.atRemote(config.clusterName(), config.memberName());
    }

    private void ask(PostgresConfig config, Upstream remote) {
        boolean answered = false;
        for (String host : remote.host().split(",", -1)) {
            try {
                if (needsScope(config, remote, host.strip())) {
                    chosen.put(remote, scoped(config));
                    LOG.atInfo()
                            .addKeyValue("name", scoped(config))
                            .log(
                                    "the remote uses a name of this site, so this member connects as SCOPE/NAME");
                    return;
                }
                answered = true;
            } catch (SQLException e) {
                warnOnce(host, e);
            }
        }
        if (answered) {
            chosen.putIfAbsent(remote, ApplicationNames.of(config.memberName()));
        }
    }

    private boolean needsScope(PostgresConfig config, Upstream remote, String host)
            throws SQLException {
        try (Connection connection =
                PgConnections.openReplication(
                        target(config, remote, host, config.replication()), STATEMENT_LIMIT)) {
            String awaited =
                    Sql.textRows(connection, "SHOW synchronous_standby_names")
                            .getFirst()
                            .getFirst()
                            .orElse("");
            if (lists(awaited, scoped(config))) {
                return true;
            }
            Set<String> slots =
                    new TreeSet<>(List.of(SlotNames.of(new MemberName(config.memberName()))));
            // a remote that waits for this name, and has no such member, means this site
            if (!lists(awaited, ApplicationNames.of(config.memberName()))) {
                members.forEach(member -> slots.add(SlotNames.of(member)));
            }
            remote.slot().ifPresent(slots::remove);
            boolean readsSlots = connection.getMetaData().getDatabaseMajorVersion() >= READS_SLOTS;
            for (String slot : readsSlots ? slots : Set.<String>of()) {
                if (Sql.textRows(connection, "READ_REPLICATION_SLOT " + Sql.identifier(slot))
                        .getFirst()
                        .getFirst()
                        .isPresent()) {
                    return true;
                }
            }
            return (!readsSlots || !chosen.containsKey(remote))
                    && catalogsShowName(
                            config, target(config, remote, host, config.superuser()), slots);
        }
    }

    /** Also finds a member without a slot. The remote need not admit the superuser. */
    private boolean catalogsShowName(
            PostgresConfig config, PgConnections.Target target, Set<String> slots)
            throws SQLException {
        String refusal = "superuser at " + target.hosts();
        if (logged.contains(refusal)) {
            return false;
        }
        String sql =
                """
                SELECT 1 FROM pg_replication_slots WHERE slot_name = ANY ('{%s}')
                UNION ALL SELECT 1 FROM pg_stat_replication
                WHERE lower(application_name) = lower(%s) AND client_addr <> inet_client_addr()
                  AND reply_time > now() - interval '15 s'
                  AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE active_pid = pid)
                """
                        .formatted(
                                String.join(",", slots),
                                Sql.literal(ApplicationNames.of(config.memberName())));
        try (Connection connection = PgConnections.open(target, STATEMENT_LIMIT)) {
            return Sql.exists(connection, sql);
        } catch (SQLException e) {
            if (Heartbeat.broken(e) && !"08004".equals(e.getSQLState())) {
                throw e;
            } // 08004: no password is configured
            warnOnce(refusal, e);
            return false;
        }
    }

    private static boolean lists(String setting, String name) {
        return Pattern.compile("(?i)(^|[\\s,(\"])" + Pattern.quote(name) + "($|[\\s,)\"])")
                .matcher(setting)
                .find();
    }

    private static PgConnections.Target target(
            PostgresConfig config, Upstream remote, String host, Credentials role) {
        return PgConnections.Target.of(config, host, remote.port(), role, "names");
    }

    private void warnOnce(String login, SQLException e) {
        if (logged.add(login)) {
            LOG.atWarn()
                    .addKeyValue("remote", login)
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't fully check whether the remote has a member of this name; if it has, set standby_cluster.application_name");
        }
    }
}
