package io.kumki.agent.start;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.TimelineHistory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StartChecksTest {
    private static final String NODE =
            """
            scope: shop
            name: late
            restapi: {listen: '127.0.0.1:8008'}
            etcd3: {hosts: etcd}
            postgresql:
              listen: 127.0.0.1:5432
              data_dir: DATA
              authentication: {superuser: {username: a}, replication: {username: b}}
            """;

    @TempDir Path data;

    @Test
    void aFullClusterRefusesOnlyNodesWithoutData() throws Exception {
        assertThat(refusal(Map.of(), 200).orElseThrow()).startsWith("late can't join");

        Files.writeString(data.resolve("PG_VERSION"), "15");

        assertThat(refusal(Map.of(), 200)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop ", " shop", "shop\r", "shop\u00a0", "shop\u200b"})
    void anInvisibleCharacterMakesNoSecondClusterAndStopsNoExistingOne(String name)
            throws Exception {
        Files.writeString(data.resolve("PG_VERSION"), "15");
        for (String variable : List.of("KUMKI_SCOPE", "KUMKI_NAMESPACE")) {
            assertThat(refusal(Map.of(variable, name), 0).orElseThrow())
                    .endsWith("no cluster has this name. Remove the character");
            assertThat(refusal(Map.of(variable, name), 2)).isEmpty();
        }
    }

    @Test
    void httpsWithoutACaCreatesACluster() throws Exception {
        assertThat(refusal(Map.of("KUMKI_ETCD3_PROTOCOL", "https"), 0)).isEmpty();
    }

    @Test
    void aNameWithAStrayBlankWorksOnlyWithData() throws Exception {
        Map<String, String> name = Map.of("KUMKI_NAME", "n1 ");
        assertThat(refusal(name, 2).orElseThrow())
                .contains("name = \"n1 \"", "Remove the character");

        Files.writeString(data.resolve("PG_VERSION"), "15");
        assertThat(refusal(name, 2)).isEmpty();
    }

    /**
     * @param count the number of members; 0 if the cluster doesn't exist
     */
    private Optional<String> refusal(Map<String, String> variables, int count) throws Exception {
        Path file =
                Files.writeString(data.resolve("node.yml"), NODE.replace("DATA", data.toString()));
        NodeConfig node =
                NodeConfigReader.read(new LocalConfigLoader(Optional.of(file), variables).load())
                        .config();
        SortedMap<MemberName, Member> members = new TreeMap<>();
        IntStream.range(0, count)
                .forEach(i -> members.computeIfAbsent(new MemberName("m" + i), Member::nameOnly));
        ClusterView cluster =
                new ClusterView(
                        count == 0 ? Optional.empty() : Optional.of("7000000000000000001"),
                        new Leadership.Vacant(),
                        members,
                        Optional.empty(),
                        FailoverRequest.NONE,
                        SyncState.NONE,
                        ClusterStatus.NONE,
                        TimelineHistory.UNKNOWN,
                        Optional.empty(),
                        RestoreState.NONE,
                        ProcedureState.NONE,
                        1);
        return StartChecks.joinRefusal(
                cluster, node, EffectiveConfig.merge(node, Map.of()).postgres());
    }
}
