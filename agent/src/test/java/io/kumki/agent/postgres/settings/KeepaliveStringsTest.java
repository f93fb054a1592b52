package io.kumki.agent.postgres.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Upstream;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The connection strings with which PostgreSQL's programs reach another machine. */
class KeepaliveStringsTest {

    private static final Upstream LEADER = upstream(Optional.of(new MemberName("a")));

    @ParameterizedTest
    @CsvSource({
        "'', 10, 5, 60000",
        "wal_sender_timeout: 0, 10, 5, 60000",
        "wal_sender_timeout: 5s, 10, 5, 60000",
        "wal_sender_timeout: 120000, 20, 10, 120000",
        "wal_sender_timeout: 10min, 100, 50, 600000",
        "wal_sender_timeout: 20d, 14400, 7200, 86400000"
    })
    void aCopyEndsWithItsSourcesMachine(String parameter, int idle, int interval, int millis)
            throws Exception {
        Source source = new Source(config(parameter), LEADER);
        String limits =
                "keepalives_idle=%s keepalives_interval=%s keepalives_count=10 tcp_user_timeout=%s"
                        .formatted(idle, interval, millis);

        assertThat(
                        List.of(
                                source.replicationConnInfo(12),
                                source.rewindConnInfo(18),
                                source.connInfoForScripts(18)))
                .allSatisfy(text -> assertThat(text).contains(limits));
    }

    @Test
    void aWalReceiverHasKeepalivesOnlyForARemoteCluster() throws Exception {
        PostgresConfig config = config("wal_receiver_timeout: 2min");

        assertThat(RecoverySettings.conninfo(upstream(Optional.empty()), config, 18).text())
                .contains("keepalives_idle=20", "tcp_user_timeout=120000");
        assertThat(RecoverySettings.conninfo(LEADER, config, 18).text())
                .doesNotContain("keepalives", "tcp_user_timeout");
    }

    private static Upstream upstream(Optional<MemberName> member) {
        return new Upstream(member, "192.0.2.1", 5432, "postgres", Optional.empty());
    }

    private static PostgresConfig config(String parameter) throws Exception {
        return EffectiveConfig.merge(
                        Configs.readingWith("postgresql: {parameters: {" + parameter + "}}")
                                .config(),
                        Configs.tree("{}"))
                .postgres();
    }
}
