package io.kumki.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.EffectiveConfig;
import io.kumki.agent.config.LocalConfigLoader;
import io.kumki.agent.config.NodeConfigReader;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.TimelineHistory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartChecksTest {
    @Test
    void aFullClusterRefusesOnlyNodesWithoutData(@TempDir Path data) throws Exception {
        String yaml =
                """
                scope: shop
                name: late
                restapi: {listen: '127.0.0.1:8008'}
                etcd3: {hosts: etcd}
                postgresql:
                  listen: 127.0.0.1:5432
                  data_dir: %s
                  authentication: {superuser: {username: a}, replication: {username: b}}
                """
                        .formatted(data);
        var loader = new LocalConfigLoader(Optional.empty(), Map.of("KUMKI_CONFIGURATION", yaml));
        PostgresConfig postgres =
                EffectiveConfig.merge(NodeConfigReader.read(loader.load()).config(), Map.of())
                        .postgres();
        SortedMap<MemberName, Member> members = new TreeMap<>();
        IntStream.range(0, 200)
                .forEach(i -> members.computeIfAbsent(new MemberName("m" + i), Member::nameOnly));
        ClusterView full =
                new ClusterView(
                        Optional.empty(),
                        new Leadership.Vacant(),
                        members,
                        Optional.empty(),
                        FailoverRequest.NONE,
                        SyncState.NONE,
                        ClusterStatus.NONE,
                        TimelineHistory.UNKNOWN,
                        Optional.empty(),
                        1);
        assertThat(StartChecks.noRoom(full, postgres).orElseThrow()).startsWith("late can't join");

        Files.writeString(data.resolve("PG_VERSION"), "15");

        assertThat(StartChecks.noRoom(full, postgres)).isEmpty();
    }
}
