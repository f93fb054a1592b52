package io.kumki.agent.features.passwords;

import io.kumki.agent.config.PasswordPair.InForce;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.node.Companion;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.LoopClock;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.ha.history.Following;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Receiver;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.Runs;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out which password each role with a {@code next_password} has. It asks the servers instead
 * of etcd, so it also works for a member that missed the rotation, and in a standby cluster. On the
 * loop's context.
 */
public final class PasswordWatch implements Companion {
    private static final Logger LOG = LoggerFactory.getLogger(PasswordWatch.class);

    /** Each check costs two logins. */
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    /** After a rotation, a file may keep both passwords until the machine's next installation. */
    private static final Duration SETTLED_INTERVAL = Duration.ofMinutes(10);

    private static final Duration URGENT_INTERVAL = Duration.ofMillis(500);

    private final Supplier<PostgresConfig> postgres;
    private final Consumer<List<Credentials>> onChange;
    private final LoopClock clock;
    private final PeriodicWork checks =
            new PeriodicWork(
                    Background.platform("password-watch"),
                    LOG,
                    "can't find out which passwords the roles have; trying again");
    private long checkedRevision = -1;

    public PasswordWatch(
            Supplier<PostgresConfig> postgres,
            Consumer<List<Credentials>> onChange,
            LoopClock clock) {
        this.postgres = postgres;
        this.onChange = onChange;
        this.clock = clock;
    }

    @Override
    public void afterTurn(Situation s) {
        PostgresConfig config = postgres.get();
        List<Credentials> before = config.rotatingRoles();
        if (before.isEmpty()) {
            return;
        }
        boolean started =
                checks.startIfDue(
                        interval(s, before),
                        () -> {
                            List<Credentials> found = check(s, config);
                            clock.execute(() -> report(before, found));
                        });
        if (started) {
            checkedRevision = s.cluster().procedures().modRevision();
        }
    }

    private Duration interval(Situation s, List<Credentials> roles) {
        boolean justSet =
                s.cluster()
                        .procedures()
                        .of(ProcedureKind.PASSWORD_ROTATION)
                        .filter(run -> run.active() && Runs.hasSameLeader(s, run))
                        .isPresent();
        boolean unknown =
                s.server().answer().isPresent()
                        && roles.stream().anyMatch(role -> role.has(InForce.UNKNOWN));
        if (justSet && checkedRevision != s.cluster().procedures().modRevision()) {
            return Duration.ZERO;
        }
        if (justSet || unknown) {
            return URGENT_INTERVAL;
        }
        boolean settled = roles.stream().allMatch(role -> role.has(InForce.NEXT)) && inService(s);
        return settled ? SETTLED_INTERVAL : INTERVAL;
    }

    /** A failover that has lost the change also ends a standby's streaming. */
    private static boolean inService(Situation s) {
        return s.server().primary()
                || (s.server().answer().orElse(null) instanceof Answer.Standby standby
                        && standby.receiver().filter(Receiver::streaming).isPresent());
    }

    private void report(List<Credentials> before, List<Credentials> found) {
        if (found.equals(before)) {
            return;
        }
        found.stream()
                .filter(role -> role.has(InForce.NEXT) && !before.contains(role))
                .forEach(role ->
                        LOG.atInfo()
                                .addKeyValue("role", Verifiers.name(role))
                                .log(
                                        "the role has its next_password; make that its password in the configuration"));
        onChange.accept(found);
    }

    /** A standby needs its upstream's replication password before it can replay the change. */
    private static List<Credentials> check(Situation s, PostgresConfig config) {
        RotationJobs servers = new RotationJobs(config);
        List<Credentials> roles =
                new ArrayList<>(
                        s.server().answer().isPresent()
                                ? inCatalog(servers)
                                : config.rotatingRoles());
        int index = config.rotatingRoles().indexOf(config.replication());
        if (index >= 0 && !s.server().primary()) {
            Credentials likely =
                    config.replication().has(InForce.NEXT)
                            ? config.replication()
                            : roles.get(index);
            roles.set(
                    index,
                    Following.target(s)
                            .upstream()
                            .flatMap(upstream ->
                                    PgConnections.acceptedForReplication(
                                            servers.target(upstream, likely)))
                            .orElse(likely));
        }
        return roles;
    }

    private static List<Credentials> inCatalog(RotationJobs servers) {
        try (Connection connection = servers.openLocal()) {
            List<Credentials> found = new ArrayList<>();
            for (Credentials role : servers.config().rotatingRoles()) {
                found.add(
                        role.using(
                                Verifiers.hasNext(connection, role) ? InForce.NEXT : InForce.OLD));
            }
            return found;
        } catch (SQLException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("can't read which passwords the local server has");
            return servers.config().rotatingRoles();
        }
    }
}
