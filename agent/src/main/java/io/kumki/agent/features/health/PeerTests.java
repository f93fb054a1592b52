package io.kumki.agent.features.health;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.agent.postgres.sql.RoleSql;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.health.SelfTest;
import io.kumki.health.SelfTest.Kind;
import java.net.URI;
import java.net.URISyntaxException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.postgresql.util.PSQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs in to another member's server, at the address that it has published. Calls block. */
record PeerTests(PostgresConfig config, String member, UrlPlace place, String database) {

    private static final Logger LOG = LoggerFactory.getLogger(PeerTests.class);

    private static final Duration SQL_LIMIT = Duration.ofSeconds(2);
    private static final int DEFAULT_PORT = 5432;

    /** A standby has the checksums of its leader, but its own value of wal_log_hints. */
    private static final String HINTS =
            "SELECT 1 WHERE 'on' IN (current_setting('wal_log_hints'), current_setting('data_checksums'))";

    /** Empty if the member has published no usable address. */
    static Optional<PeerTests> of(PostgresConfig config, Member member) {
        try {
            URI url = new URI(member.addresses().connUrl().orElse(""));
            String path = url.getPath();
            String database = path == null || path.length() < 2 ? "postgres" : path.substring(1);
            return UrlPlace.of(url)
                    .map(place -> new PeerTests(config, member.name().value(), place, database));
        } catch (URISyntaxException _) {
            return Optional.empty();
        }
    }

    /** A refusal by the server itself also shows that its port, and TLS, serve new connections. */
    List<SelfTest> login() {
        try (Connection _ = PgConnections.openReplication(as(config.replication()), SQL_LIMIT)) {
            return List.of(SelfTest.passed(Kind.network_login, member));
        } catch (SQLException e) {
            boolean refused = e instanceof PSQLException own && own.getServerErrorMessage() != null;
            return List.of(
                    SelfTest.ended(
                            Kind.network_login,
                            member,
                            Optional.of(Sql.message(e)).filter(_ -> !refused)));
        }
    }

    List<SelfTest> rewind() {
        return List.of(SelfTest.ended(Kind.rewind, member, obstacleToRewind()));
    }

    /**
     * The failover slots that this standby could serve after its promotion. One that can't be asked
     * shows none.
     */
    List<String> copiedSlots() {
        try (Connection there = PgConnections.open(as(config.rewindRole()), SQL_LIMIT)) {
            return Sql.column(
                    there,
                    "SELECT slot_name FROM pg_replication_slots s, to_jsonb(s) j WHERE slot_type = 'logical' AND NOT temporary"
                            + " AND j ->> 'invalidation_reason' IS NULL AND j ->> 'failover' IS NOT DISTINCT FROM j ->> 'synced'");
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("member", member)
                    .addKeyValue("error", Sql.message(e))
                    .log("can't ask a standby for its copies of the logical slots");
            return List.of();
        }
    }

    private Optional<String> obstacleToRewind() {

        try (Connection local = PgConnections.open(Target.local(config, "health"), SQL_LIMIT);
                Connection there = PgConnections.open(as(config.rewindRole()), SQL_LIMIT)) {
            if (Sql.value(local, HINTS).isEmpty()) {
                return Optional.of("it has neither wal_log_hints nor data checksums");
            }
            String name = there.getMetaData().getUserName();
            return RoleSql.mayCallRewindFunctions(there, name)
                    ? Optional.empty()
                    : Optional.of("the role " + name + " lacks privileges that pg_rewind needs");
        } catch (SQLException e) {
            return Optional.of(Sql.message(e));
        }
    }

    private Target as(Credentials role) {
        return Target.of(config, place.host(), place.port().orElse(DEFAULT_PORT), role, "health")
                .to(database);
    }
}
