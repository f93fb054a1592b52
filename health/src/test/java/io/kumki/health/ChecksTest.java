package io.kumki.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The boundaries of the checks that need no answer from a member. */
class ChecksTest {

    private final ClusterView view = new Scene().view;

    @ParameterizedTest
    @CsvSource({
        "postgresql0, true, 1024, ''",
        "postgresql0, true, 2048, WARNING the slot s on postgresql0 holds 2.0 GB of WAL",
        "postgresql0, false, 1, NOTE the slot s on postgresql0 is unused and holds 1.0 MB of WAL",
        "postgresql1, false, 1, ''"
    })
    void slots_are_reported_if_large_or_unused_on_the_leader(
            String member, boolean active, long megabytes, String expected) {
        ServerFacts facts =
                new ServerFacts(
                        new TreeMap<>(),
                        List.of(new ServerFacts.Slot("s", active, false, megabytes << 20)),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        assertThat(
                        text(
                                ServerChecks.of(
                                        view,
                                        Map.of(Member.nameOnly(new MemberName(member)), facts))))
                .isEqualTo(expected);
    }

    @Test
    void checks_that_could_not_run_are_unknown() {
        ServerFacts facts =
                new ServerFacts(
                        new TreeMap<>(),
                        List.of(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of("too many clients"));
        assertThat(text(ServerChecks.of(view, Map.of(Member.nameOnly(new MemberName("a")), facts))))
                .isEqualTo("UNKNOWN slots and parameters of a weren't checked: too many clients");
    }

    @Test
    void a_kept_slot_shows_a_member_that_left() {
        ClusterStatus status =
                new ClusterStatus(
                        Optional.empty(),
                        new TreeMap<>(),
                        List.of("postgresql0", "postgresql1", "postgresql2", "pg_2"));
        assertThat(text(Checks.keptSlots(view.withStatus(status))))
                .containsOnlyOnce("has left")
                .contains("WARNING the member with the slot pg_2 has left");
    }

    private static String text(List<Finding> findings) {
        return findings.stream()
                .map(finding -> finding.severity() + " " + finding.problem())
                .collect(Collectors.joining("\n"));
    }

    private static Report report(String name, String status) throws Exception {
        return new Report(
                Member.nameOnly(new MemberName(name)),
                new ObjectMapper().readTree(status),
                Optional.empty(),
                Duration.ZERO,
                Optional.empty());
    }

    @ParameterizedTest
    @CsvSource({"running, other, 0", "running, POSTGRESQL1, 1", "stopped, other, 1"})
    void another_client_with_a_members_name_is_reported_with_its_address(
            String state, String second, int expected) throws Exception {
        Report leader =
                report(
                        "postgresql0",
                        """
                        {"state": "running", "role": "primary", "replication": [
                          {"application_name": "postgresql1", "state": "streaming", "client_addr": "192.0.2.7"},
                          {"application_name": "%s", "state": "streaming", "client_addr": null}]}
                        """
                                .formatted(second));
        Report standby =
                report(
                        "postgresql1",
                        "{\"state\": \"%s\", \"replication_state\": \"streaming\"}"
                                .formatted(state));

        assertThat(GroupChecks.of(view, List.of(leader, standby)))
                .filteredOn(finding -> finding.problem().contains("connections from 192.0.2.7"))
                .hasSize(expected);
    }

    @ParameterizedTest
    @CsvSource({"., 1", "'/tmp, /pg/data/run', 1", "/pg/data2, 0", ".., 0", "@pg, 0", "'', 0"})
    void a_socket_in_the_data_directory_is_reported(String directories, int expected) {
        ServerFacts facts =
                new ServerFacts(
                        new TreeMap<>(),
                        List.of(),
                        Optional.empty(),
                        ServerFacts.socketInData("/pg/data", directories),
                        Optional.empty());
        assertThat(ServerChecks.of(view, Map.of(Member.nameOnly(new MemberName("a")), facts)))
                .hasSize(expected)
                .allMatch(finding -> finding.problem().contains("pg_rewind"));
    }
}
