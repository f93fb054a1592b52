package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A Citus cluster grows and shrinks through kumkictl. */
class CitusCtlIT {

    @Test
    void aGroupIsAddedDrainedAndRemoved() throws Exception {
        try (CitusCluster citus = new CitusCluster()) {
            citus.startGroup(0, 1);
            citus.startGroup(1, 1);
            citus.awaitRegistered();
            InProcessCtl ctl = new InProcessCtl(citus.leader(0));
            citus.sql("CREATE TABLE t (i int PRIMARY KEY); CREATE TABLE r (i int PRIMARY KEY)");
            citus.sql(
                    "SELECT create_distributed_table('t', 'i', shard_count => 2), create_reference_table('r')");
            citus.sql("INSERT INTO t SELECT generate_series(1, 10000)");
            assertThat(ctl.exits(1, "citus drain 1 --force"))
                    .contains("no other worker group takes shards");
            assertThat(ctl.exits(1, "citus add 2 --timeout 0")).contains("group 2 has no members");

            citus.startGroup(2, 2);
            assertThat(ctl.exits(0, "citus add 2")).endsWith("Success: group 2 has 1 shard\n");
            citus.awaitRegistered();
            assertThat(ctl.exits(1, "citus remove 2 --force")).contains("it has 1 shard.");

            etcdctl(
                    citus,
                    "put",
                    "/service/it/1/members/full",
                    "{\"volumes\":{\"data\":{\"free_bytes\":9,\"total_bytes\":9000}}}");
            assertThat(ctl.exits(1, "citus drain 2 --force"))
                    .contains("full needs ", "9 bytes free");
            etcdctl(citus, "del", "/service/it/1/members/full");
            assertThat(ctl.exits(0, "citus status --group 2 -f tsv"))
                    .as("a refusal changes nothing")
                    .contains("\trunning\tprimary\t1\tyes\t", "\tstreaming\tsecondary\t");

            assertThat(ctl.exits(0, "citus drain 2 --force"))
                    .contains("Success: group 2 has no shards");
            assertThat(ctl.exits(1, "citus remove 2 --force"))
                    .contains("its agents still run on g2n1, g2n2");
            citus.nodes(2).forEach(TestNode::killAll);
            TestNode other = citus.leader(1);
            other.stop();
            assertThat(ctl.exits(1, "citus remove 2 --force")).contains("group 1 has no leader");
            other.start();
            ctl.exits(0, "wait --group 1");
            assertThat(ctl.exits(0, "citus remove it 2 --force"))
                    .endsWith("Success: group 2 is removed\n");

            assertThat(ctl.exits(0, "citus status -f tsv")).hasLineCount(3);
            assertThat(citus.sql("SELECT count(*) FROM t")).containsExactly("10000");
            assertThat(citus.sql("INSERT INTO r VALUES (1) RETURNING i")).containsExactly("1");
        }
    }

    @Test
    void aRollingRestartStaysInItsGroup() throws Exception {
        try (CitusCluster citus = new CitusCluster()) {
            citus.startGroup(0, 1);
            citus.startGroup(1, 2);
            citus.awaitRegistered();
            InProcessCtl ctl = new InProcessCtl(citus.leader(0));
            assertThat(ctl.exits(1, "restart --rolling --force")).contains("--group");

            assertThat(ctl.exits(0, "restart --rolling --group 1 --force"))
                    .contains("Switching over", "Restarted g1n1, g1n2.");

            citus.awaitRegistered();
        }
    }

    private static void etcdctl(CitusCluster citus, String... arguments) throws IOException {
        String hosts =
                Files.readString(citus.leader(0).config())
                        .replaceFirst("(?s).*?hosts: (\\S+).*", "$1");
        Tools.Result result =
                Tools.run(
                        Duration.ofSeconds(30),
                        Stream.concat(
                                        Stream.of("etcdctl", "--endpoints=" + hosts),
                                        Stream.of(arguments))
                                .toList());
        assertThat(result.exitCode()).as(result.output()).isZero();
    }
}
