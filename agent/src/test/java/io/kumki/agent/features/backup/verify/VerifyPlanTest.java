package io.kumki.agent.features.backup.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ReplicationState;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.restapi.Verification;
import io.kumki.restapi.VerificationStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VerifyPlanTest {

    private static final Instant NOW = Instant.parse("2026-12-18T09:00:00Z");

    @ParameterizedTest
    @CsvSource({"'', '', a", "c b, '', b", "c b, c, c", "c b, a, a", "c, b, c"})
    void aStreamingStandbyIsPreferredUnlessAMemberIsNamed(
            String streaming, String named, String expected) {
        List<Member> members =
                Stream.of("c", "b", "a")
                        .map(name ->
                                new Member(
                                        new MemberName(name),
                                        Member.Addresses.NONE,
                                        Member.Status.of(ServerState.RUNNING, ServerRole.NONE, ""),
                                        new Member.WalProgress(
                                                Optional.empty(),
                                                Optional.empty(),
                                                Optional.empty(),
                                                Optional.of(ReplicationState.STREAMING)
                                                        .filter(_ -> streaming.contains(name)),
                                                1),
                                        Tags.NONE,
                                        0))
                        .toList();

        assertThat(VerifyPlan.preferred(members, new MemberName("a"), Optional.of(named)).value())
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "1439, 1439, false",
        "1440, 1440, true",
        "2000, 59, false",
        "2000, 60, true",
        "600, 60, false",
        "-9000, -9000, true"
    })
    void oneThatCouldNotRunIsRepeatedAfterAnHour(int verdictMinutes, int lastMinutes, boolean due) {
        VerificationStatus status =
                new VerificationStatus(
                        Optional.of(Duration.ofDays(1)),
                        ago(lastMinutes),
                        ago(verdictMinutes),
                        Optional.empty());

        assertThat(VerifyPlan.due(status, NOW)).isEqualTo(due);
    }

    @Test
    void nothingIsDueWithoutASchedule() {
        assertThat(VerifyPlan.due(VerificationStatus.NONE, NOW)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "10000, 3000, 2000, false",
        "10000, 2999, 2000, true",
        "1000, 511, 0, true",
        "900000, 5120, 0, false"
    })
    void aReserveStaysFree(long total, long free, long needed, boolean refused) {
        Room room = new Room(Path.of("/scratch"), free << 20, total << 20);

        assertThat(catchThrowable(() -> room.require(needed << 20)) instanceof CannotVerify)
                .isEqualTo(refused);
    }

    @ParameterizedTest
    @CsvSource({
        "12.8, true",
        "12.9, false",
        "12.22, false",
        "13.4, true",
        "13.5, false",
        "13.14, false",
        "14.0, false"
    })
    void releasesThatEmptyATablespaceAreRefused(String release, boolean refused) {
        assertThat(
                        catchThrowable(() ->
                                Confinement.requireSafeRelease("postgres (PostgreSQL) " + release))
                                instanceof CannotVerify)
                .isEqualTo(refused);
    }

    private static Optional<Verification> ago(int minutes) {
        return Optional.of(
                new Verification(
                        NOW.minus(Duration.ofMinutes(minutes)),
                        Verification.Outcome.FAILED,
                        "",
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
    }
}
