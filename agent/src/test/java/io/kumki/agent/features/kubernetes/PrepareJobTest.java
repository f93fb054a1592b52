package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.kubernetes.FakeMembers.Answer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Job "prepare", before an upgrade from four members to two. */
@Tag("extra")
class PrepareJobTest {

    private static final Answer PASSES = new Answer(200, "");
    private static final String ALL_SYNCHRONOUS =
            "kumkictl edit-config --force -s synchronous_node_count=3";
    private static final String ONE_SYNCHRONOUS =
            "kumkictl edit-config --force -s synchronous_node_count=1";
    private static final String SWITCHOVER = "kumkictl switchover --force --candidate shop-1";
    private static final String MEMBERS =
            """
            Cluster\tMember\tHost\tRole\tState
            shop\tshop-0\t192.0.2.10\tReplica\tstreaming
            shop\tshop-1\t192.0.2.11\tReplica\tstreaming
            shop\tshop-2\t192.0.2.12\tSync Standby\tstreaming
            shop\tshop-3\t192.0.2.13\tLeader\trunning
            """;

    private Release release;
    private FakeMembers members;

    @BeforeEach
    void start(@TempDir Path home) throws Exception {
        release = new Release(home).apply(Release.TWO_MEMBERS);
        members = new FakeMembers(release, 4);
        members.on("kumkictl list -f tsv", new Answer(0, MEMBERS));
    }

    @AfterEach
    void end() {
        release.close();
    }

    @Test
    void beforeTheInstallationItWaitsForNothing() throws Exception {
        String log =
                release.job("prepare")
                        .define("kumki() { echo kumki 0.7.0; }; kumkictl() { echo etcd >&2; }")
                        .exits(0);

        assertThat(log).isEmpty();
    }

    @Test
    void aLeaderThatStaysKeepsItsRole() throws Exception {
        members.on("shop-1 GET /leader", PASSES);

        installed().exits(0);

        assertThat(changes()).isEmpty();
    }

    @Test
    void leadershipMovesToARemainingMemberOnceItIsSynchronous() throws Exception {
        standbysStream();

        installed().exits(0);

        assertThat(changes()).containsExactly(ALL_SYNCHRONOUS, SWITCHOVER, ONE_SYNCHRONOUS);
    }

    @Test
    void aMemberWithoutTlsGetsNoPassword() throws Exception {
        standbysStream();
        members.on(
                ".* GET /config",
                call ->
                        call.restPassword().isEmpty()
                                ? Answer.json("{'synchronous_node_count': 2}")
                                : new Answer(500, ""));

        installed().exits(0);

        assertThat(changes()).endsWith("kumkictl edit-config --force -s synchronous_node_count=2");
    }

    /** The number of synchronous standbys stays too high until the Job "apply" sets it. */
    @Test
    void aJobThatIsKilledAfterEachChangeSwitchesOverOnce() throws Exception {
        standbysStream();
        for (var change :
                List.of(Map.entry(ALL_SYNCHRONOUS, "/sync"), Map.entry(SWITCHOVER, "/leader"))) {
            JobPod pod = installed();
            members.on(
                    change.getKey(),
                    _ -> {
                        members.on("shop-1 GET " + change.getValue(), PASSES);
                        pod.kill();
                        return Answer.SUCCESS;
                    });
            pod.exits(JobPod.KILLED);
        }

        installed().exits(0);

        assertThat(changes()).containsExactly(ALL_SYNCHRONOUS, SWITCHOVER);
    }

    @Test
    void itRefusesWhatWouldLoseCommitsOrLeavePodsStopped() throws Exception {
        assertThat(installed().exits(JobPod.REFUSED))
                .contains("none of the remaining members leads or streams");

        standbysStream();
        members.on("shop-1 GET /patroni", FakeMembers.status(", 'pause': true"));
        assertThat(installed().exits(JobPod.REFUSED)).contains("maintenance mode");

        members.on("shop-0 GET /patroni", Answer.json("{'server_version': 160004}"));
        assertThat(installed().exits(JobPod.REFUSED)).contains("OLD_MAJORS=16");

        assertThat(changes()).isEmpty();
    }

    @Test
    void anImageBefore07IsRefused() throws Exception {
        members.on("shop-1 GET /leader", PASSES);
        members.on("kumki --version", new Answer(0, "kumki 0.6.0"));
        assertThat(installed().exits(JobPod.REFUSED))
                .contains("the image has kumki 0.6.0", "0.7.0 or later");

        members.on("kumki --version", new Answer(0, "kumki 0.10.0"));
        installed().exits(0);
    }

    @Test
    void unknownKeysAreRefusedButOtherComplaintsAreNot() throws Exception {
        members.on("shop-1 GET /leader", PASSES);
        String option = "kumki --unknown-keys .*";
        members.on(option, new Answer(4, "log.levl"));
        assertThat(configured().exits(JobPod.REFUSED))
                .contains("unknown keys are ignored: log.levl");

        members.on(option, new Answer(0, "a warning of the JVM"));
        configured().exits(0);
        members.on(option, new Answer(1, "a file is missing"));
        configured().exits(0);
    }

    private JobPod configured() throws Exception {
        return installed().with("JOB_MEMBER_CONFIGURATION", "{\"log\":{}}");
    }

    private void standbysStream() {
        members.on("shop-[012] GET /replica\\?replication_state=streaming", PASSES);
        members.on(
                ALL_SYNCHRONOUS,
                _ -> {
                    members.on("shop-1 GET /sync", PASSES);
                    return Answer.SUCCESS;
                });
    }

    private JobPod installed() throws Exception {
        release.store(Release.KEYS, Map.of("etcd.crt", "unused", "rest-password", "unused"));
        return members.job("prepare");
    }

    private List<String> changes() {
        return members.calls.stream()
                .filter(call -> call.matches("kumkictl (edit-config|switchover) .*"))
                .toList();
    }
}
