package io.kumki.agent.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.agent.postgres.rejoin.Poll;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.json.ConfigJson;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AgentConfigurationTest {

    private static AgentConfiguration configuration(Path directory) throws Exception {
        return configuration(directory, "");
    }

    private static AgentConfiguration configuration(Path directory, String more) throws Exception {
        Path file = directory.resolve("node.yml");
        Files.writeString(
                file,
                """
                scope: main
                name: pg-1
                restapi: {listen: '127.0.0.1:8008'}
                etcd3: {hosts: ['127.0.0.1:2379']}
                postgresql:
                  listen: 127.0.0.1:5432
                  data_dir: %s
                  authentication:
                    superuser: {username: postgres, password: secret-1}
                    replication: {username: repl, password: secret-2}
                """
                                .formatted(directory.resolve("data"))
                        + more);
        NodeConfig node =
                NodeConfigReader.read(new LocalConfigLoader(Optional.of(file), Map.of()).load())
                        .config();
        return new AgentConfiguration(node, "http://127.0.0.1:8008/patroni");
    }

    /** The leader would otherwise write it again in each turn, and never turn synchronous. */
    @Test
    void aFileWithoutSettingsGivesAConfigurationThatCanBeReadBack(@TempDir Path directory)
            throws Exception {
        String written = ConfigJson.write(configuration(directory).ownDynamicConfig());

        assertThat(ConfigJson.read(written, 1).value())
                .map(ClusterSettings::of)
                .contains(ClusterSettings.DEFAULT);
    }

    @Test
    void aReloadKeepsTheSiteAndAppliesTheRest(@TempDir Path directory) throws Exception {
        AgentConfiguration configuration = configuration(directory, "site: a");

        configuration.reload(Configs.readingWith("{site: b, tags: {nosync: true}}").config());

        assertThat(configuration.self(true).site()).contains(new Site("a"));
        assertThat(configuration.self(true).tags().nosync()).isTrue();
    }

    @Test
    void aPauseCountsAlsoBesideAValueThatIsRefused(@TempDir Path directory) throws Exception {
        AgentConfiguration configuration = configuration(directory);
        configuration.accept(
                new DynamicConfig(
                        Map.of(
                                "ttl",
                                40,
                                "loop_wait",
                                5,
                                "postgresql",
                                Map.of("parameters", Map.of("work_mem", "7MB"))),
                        1),
                true);

        ClusterSettings paused =
                configuration.accept(
                        new DynamicConfig(
                                Map.of(
                                        "pause",
                                        true,
                                        "ttl",
                                        50,
                                        "loop_wait",
                                        "abc",
                                        "maximum_lag_on_failover",
                                        7),
                                2),
                        true);

        assertThat(paused.pause()).isTrue();
        assertThat(paused.maximumLagOnFailover()).isEqualTo(7);
        assertThat(paused.timing().loopWait()).isEqualTo(Duration.ofSeconds(5));
        assertThat(paused.timing().ttl()).isEqualTo(Duration.ofSeconds(40));
        assertThat(configuration.postgres().parameters()).containsEntry("work_mem", "7MB");
    }

    /** The server is told what follows from it, too: here the rows that logical slots need. */
    @Test
    void whatCountsOfARefusedConfigurationReachesTheServer(@TempDir Path directory)
            throws Exception {
        AgentConfiguration configuration = configuration(directory);
        configuration.accept(new DynamicConfig(Map.of("ttl", 40), 1), true);
        List<PostgresConfig> told = new ArrayList<>();
        configuration.onPostgresChange(told::add);
        Map<String, Object> feed = Map.of("database", "app", "plugin", "pgoutput");

        configuration.accept(
                new DynamicConfig(Map.of("ttl", "soon", "slots", Map.of("feed", feed)), 2), true);

        assertThat(told.getLast().parameters()).containsEntry("hot_standby_feedback", "on");
        assertThat(configuration.self(false).slots().permanent()).containsOnlyKeys("feed");
    }

    /** Only a section that is gone or empty lets a site take writes. */
    @Test
    void aTypingErrorInStandbyClusterKeepsTheRemote(@TempDir Path directory) throws Exception {
        createDatabase(directory);
        AgentConfiguration configuration = configuration(directory);
        Map<String, Object> remote = Map.of("host", "10.0.0.1", "port", 5432);
        accept(configuration, 1, Map.of("standby_cluster", remote));

        ClusterSettings mistaken =
                accept(
                        configuration,
                        2,
                        Map.of("pause", true, "standby_cluster", Map.of("hosts", "10.0.0.1")));
        configuration.turnEnded();
        awaitCopy(directory);
        ClusterSettings restarted =
                accept(
                        configuration(directory),
                        2,
                        Map.of("standby_cluster", Map.of("hosts", "10.0.0.1")));

        assertThat(mistaken.standbyCluster().orElseThrow().host()).hasValue("10.0.0.1");
        assertThat(mistaken.pause()).isTrue();
        assertThat(restarted.standbyCluster().orElseThrow().host()).hasValue("10.0.0.1");
        assertThat(accept(configuration, 3, Map.of()).standbyCluster()).isEmpty();
        assertThat(
                        accept(configuration, 4, Map.of("standby_cluster", Map.of("hosts", "b")))
                                .standbyCluster())
                .isEmpty();
    }

    private static void createDatabase(Path directory) throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        Files.writeString(data.resolve("PG_VERSION"), "15\n");
    }

    private static void awaitCopy(Path directory) throws Exception {
        Poll.until(
                "the copy",
                () -> Files.exists(directory.resolve("data/patroni.dynamic.json")),
                exists -> exists);
    }

    private static ClusterSettings accept(
            AgentConfiguration configuration, long revision, Map<String, Object> values) {
        return configuration.accept(new DynamicConfig(values, revision), true);
    }

    @Test
    void noClusterIsCreatedWithAMistakenRemote(@TempDir Path directory) throws Exception {
        String bootstrap = "bootstrap: {dcs: {standby_cluster: {%s: 10.0.0.1}}}\n";
        AgentConfiguration mistaken = configuration(directory, bootstrap.formatted("hosts"));
        AgentConfiguration right = configuration(directory, bootstrap.formatted("host"));

        assertThat(mistaken.self(false).mayBootstrap()).isFalse();
        assertThat(right.self(false).mayBootstrap()).isTrue();
    }

    @Test
    void theServerIsToldOnlyWhenItsDataIsOurs(@TempDir Path directory) throws Exception {
        AgentConfiguration configuration = configuration(directory);
        List<PostgresConfig> told = new ArrayList<>();
        configuration.onPostgresChange(told::add);
        DynamicConfig config =
                new DynamicConfig(
                        Map.of("postgresql", Map.of("parameters", Map.of("work_mem", "7MB"))), 1);

        configuration.accept(config, false);
        assertThat(told).isEmpty();
        configuration.accept(config, true);
        assertThat(told.getFirst().parameters()).containsEntry("work_mem", "7MB");
    }

    @Test
    void onlyTheClustersConfigurationCountsAsThePreviousOne(@TempDir Path directory)
            throws Exception {
        createDatabase(directory);
        AgentConfiguration first = configuration(directory, "bootstrap: {dcs: {ttl: 40}}");
        assertThat(first.previousDynamicConfig()).isEmpty();
        var tooLarge = new DynamicConfig.TooLarge("too many slots", false, false);
        first.accept(new DynamicConfig(Map.of(), 1, Optional.of(tooLarge)), true);
        first.turnEnded();
        assertThat(directory.resolve("data/patroni.dynamic.json")).doesNotExist();
        first.accept(new DynamicConfig(Map.of("ttl", 50), 2), true);
        first.turnEnded();
        awaitCopy(directory);
        assertThat(configuration(directory).previousDynamicConfig()).containsEntry("ttl", 50);
    }
}
