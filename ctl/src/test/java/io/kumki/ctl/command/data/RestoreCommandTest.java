package io.kumki.ctl.command.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.FakeStore;
import io.kumki.ctl.Views;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Origin;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Report;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code restore} refuses, and that it starts nothing without consent. */
@Timeout(30)
class RestoreCommandTest {

    private static final MemberName LEADER = new MemberName("postgresql0");

    private final FakeStore store = new FakeStore();
    private final CommandLineUnderTest kumkictl = new CommandLineUnderTest(store.asBatman());

    RestoreCommandTest() {
        store.set(Views.batman().build());
        standbyReports(Optional.of(new Report(true, "ready")));
    }

    private void standbyReports(Optional<Report> report) {
        store.beforeEachRead(view ->
                view.restore()
                        .requestIn(Phase.CHECKING)
                        .map(request ->
                                request.with(LEADER, new Report(true, "newest possible time: now")))
                        .map(request ->
                                report.map(own -> request.with(new MemberName("postgresql1"), own))
                                        .orElse(request))
                        .map(request -> view.withRestore(view.restore().with(request)))
                        .orElse(view));
    }

    private void restored(Views cluster) {
        ClusterView view = cluster.build();
        store.set(
                view.withRestore(
                        RestoreState.NONE.with(
                                new Generation(
                                        7,
                                        Optional.of(Instant.EPOCH),
                                        LEADER,
                                        new Origin(
                                                0,
                                                LEADER,
                                                view.systemIdentifier().orElseThrow(),
                                                true),
                                        Stage.KEPT,
                                        1,
                                        ""))));
    }

    private void changesNothing(String options, int exitCode, String text) {
        Optional<Generation> before = store.view().restore().current();

        CommandLineUnderTest.Result result =
                kumkictl.typing("n").run(("restore " + options).split(" ", -1));

        assertThat(result.out() + result.err()).contains(text);
        assertThat(result.exitCode()).isEqualTo(exitCode);
        assertThat(store.view().restore().request()).isEmpty();
        assertThat(store.view().restore().current()).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({
        "batman, 0, been restored",
        "--to-time 04:00 --dry-run --force, 0, newest possible time",
        "--to-time 04:00, 1, 2026-11-21T04:00:00+00:00",
        "--to-time yesterday, 2, is not a time",
        "--undo --confirm, 2, only one of",
        "--confirm --dry-run, 2, --dry-run needs",
        "--undo, 1, no restore that can be undone",
        "--confirm, 1, no finished restore",
        "--cancel, 1, nothing to cancel"
    })
    void beforeAnyRestore(String options, int exitCode, String text) {
        changesNothing(options, exitCode, text);
    }

    @ParameterizedTest
    @CsvSource({
        "--to-time 04:00 --force, still keep the data",
        "--confirm, Permanently delete",
        "--undo --member other, a running member",
        "--undo --member postgresql1, may lack commits"
    })
    void afterARestore(String options, String text) {
        restored(Views.batman());
        changesNothing(options, 1, text);
    }

    @Test
    void keptDataStaysWithoutAPrimary() {
        restored(Views.batman().noLeader());
        changesNothing("--confirm --force", 1, "last good copy");
    }

    @Test
    void anUndoIsRepeatedOnlyWithoutAPrimary() {
        Origin origin = new Origin(0, LEADER, store.view().systemIdentifier().orElseThrow(), true);
        RestoreState undone =
                RestoreState.NONE.with(
                        new Generation(8, Optional.empty(), LEADER, origin, Stage.KEPT, 1, ""));
        store.set(store.view().withRestore(undone));
        changesNothing("--undo --member postgresql1 --dry-run", 1, "no restore that can be undone");

        store.set(Views.batman().noLeader().build().withRestore(undone));
        changesNothing("--undo --member postgresql1 --dry-run", 0, "may lack commits");
    }

    @Test
    void aSilentMemberPreventsIt() {
        standbyReports(Optional.empty());
        changesNothing("--to-time 04:00 --force", 1, "no answer from [postgresql1]");
    }

    @Test
    void aLeaderThatReadsTheRepositoryGetsTheTimeThatItNeeds() {
        AtomicInteger reads = new AtomicInteger();
        int moreThanTwoMinutes = 1000;
        store.beforeEachRead(view ->
                view.restore()
                        .requestIn(Phase.CHECKING)
                        .map(request ->
                                request.with(new MemberName("postgresql1"), new Report(true, "")))
                        .map(request ->
                                reads.incrementAndGet() < moreThanTwoMinutes
                                        ? request.at(Phase.CHECKING, "reading the repository")
                                        : request.with(LEADER, new Report(true, "all files exist")))
                        .map(request -> view.withRestore(view.restore().with(request)))
                        .orElse(view));
        changesNothing("--to-time 04:00 --dry-run", 0, "all files exist");
    }

    @Test
    void aRefusalPreventsIt() {
        standbyReports(Optional.of(new Report(false, "no room")));
        changesNothing("--to-time 04:00 --force", 1, "no room");
    }

    @Test
    void maintenanceModePreventsIt() {
        store.set(Views.batman().config(Map.of("pause", true)).build());
        changesNothing("--to-time 04:00 --force", 1, "kumkictl resume");
    }

    @Test
    void aStartedRequestOutlivesTheCommand() {
        kumkictl.interruptedAfter(0)
                .typing("y")
                .run("restore", "--to-time", "2026-11-20 10:32:40+02");

        assertThat(store.view().restore().requestIn(Phase.PREPARING).flatMap(Request::target))
                .contains(Instant.parse("2026-11-20T08:32:40Z"));
    }
}
