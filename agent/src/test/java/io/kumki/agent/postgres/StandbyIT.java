package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.await;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.PromotionMarker;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.dcs.TimeLimit;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.model.ArchivePatience;
import io.kumki.ha.model.CleanShutdown;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StandbyIT {

    private ServerFixture primary;
    private ServerFixture standby;

    @BeforeEach
    void setUp(@TempDir Path directory) throws IOException {
        primary = new ServerFixture(directory, "pg-1").bootstrapped();
        standby = new ServerFixture(directory, "pg-2");
        await(primary.server.reconcileSlots(List.of(new SlotChange.Create("pg_2"))));
        expectDone(
                standby.server.cloneFrom(
                        Optional.of(primary.upstream(Optional.empty())),
                        false,
                        new Cancellation()));
    }

    @AfterEach
    void tearDown() {
        standby.close();
        primary.close();
    }

    private StandbyTarget followPrimary() {
        return StandbyTarget.of(primary.upstream(Optional.of("pg_2")));
    }

    private static boolean streaming(LocalServer seen) {
        return seen.answer().orElse(null) instanceof Answer.Standby answer
                && answer.receiver().filter(LocalServer.Receiver::streaming).isPresent();
    }

    /** The control file learns of a timeline only at the next restartpoint. */
    @Test
    void knowsTheTimelineItLastReceivedWhenTheStreamHasEnded() {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        standby.observeUntil(StandbyIT::streaming);
        expectDone(primary.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
        expectDone(primary.server.startAsStandby(StandbyTarget.NOBODY, LIMIT, new Cancellation()));
        expectDone(primary.server.promote(LIMIT, new Cancellation()));
        standby.observeUntil(seen -> streaming(seen) && timeline(seen) == 2);

        expectDone(
                primary.server.stop(StopMode.IMMEDIATE, Optional.of(LIMIT), ShutdownListener.NONE));
        LocalServer alone = standby.observeUntil(seen -> !streaming(seen));
        assertThat(timeline(alone)).isEqualTo(2);
    }

    @Test
    void unreadableSettingsHideNoData() throws IOException {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        standby.observeUntil(StandbyIT::streaming);

        Files.setPosixFilePermissions(standby.dataDir().resolve("postgresql.conf"), Set.of());

        assertThat(standby.anotherAgent().observe().control().orElseThrow().standbySignal())
                .isTrue();
    }

    @Test
    void anUnfinishedPromotionIsSeenAlsoIfTheServerHangs() throws Exception {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        Path dataDir = standby.dataDir();
        var postmaster =
                PostmasterPid.read(dataDir).flatMap(file -> file.postmaster(dataDir)).orElseThrow();
        PromotionMarker.write(dataDir, postmaster);
        String pid = String.valueOf(postmaster.pid());
        assertThat(new ProcessBuilder("kill", "-STOP", pid).start().waitFor()).isZero();
        try {
            LocalServer seen = standby.anotherAgent().observe();

            assertThat(seen.answer()).isEmpty();
            assertThat(seen.promotionAsked()).isTrue();
        } finally {
            new ProcessBuilder("kill", "-CONT", pid).start().waitFor();
        }
    }

    @Test
    void aPostmasterThatHangsIsSilentAlthoughItsSessionsWork() throws Exception {
        primary.observeUntil(LocalServer::primary);
        String pid = String.valueOf(PostmasterPid.read(primary.dataDir()).orElseThrow().pid());

        assertThat(new ProcessBuilder("kill", "-STOP", pid).start().waitFor()).isZero();
        try {
            primary.observeUntil(LIMIT, LocalServer::silent);
        } finally {
            new ProcessBuilder("kill", "-CONT", pid).start().waitFor();
        }

        primary.observeUntil(LocalServer::primary);
    }

    @Test
    void aRewindCanAskWhichFilesItWouldOverwrite() {
        Source source = new Source(standby.config, primary.upstream(Optional.empty()));

        assertThat(source.mayHave(Path.of("pg_hba.conf"))).isTrue();
        assertThat(source.mayHave(Path.of("pg_hba.conf~"))).isFalse();
    }

    @Test
    void streamsThroughItsSlotAndIsPromoted() {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        LocalServer seen = standby.observeUntil(StandbyIT::streaming);

        assertThat(await(standby.server.follows(followPrimary()))).isTrue();
        Answer.Standby answer = (Answer.Standby) seen.answer().orElseThrow();
        assertThat(answer.timeline()).isEqualTo(1);
        assertThat(answer.receiver().orElseThrow().senderPort()).isEqualTo(primary.port);
        assertThat(answer.receiver().orElseThrow().slotName()).isEqualTo("pg_2");
        LocalServer upstream = primary.observeUntil(s -> !senders(s).isEmpty());
        assertThat(senders(upstream).getFirst().applicationName()).isEqualTo("pg-2");
        assertThat(((Answer.Primary) upstream.answer().orElseThrow()).slots())
                .singleElement()
                .satisfies(slot -> assertThat(slot.active()).isTrue());

        Cancellation lapsed = new Cancellation(() -> Optional.of("the lease ended"));
        assertThat(ServerFixture.await(standby.server.promote(LIMIT, lapsed)))
                .isEqualTo(new OperationResult.Postponed("not promoted: the lease ended"));
        assertThat(standby.dataDir().resolve("promote")).doesNotExist();

        long begun = System.nanoTime();
        expectDone(standby.server.promote(LIMIT, new Cancellation()));
        Duration took = Duration.ofNanos(System.nanoTime() - begun);
        assertThat(standby.observe().answer())
                .get()
                .isInstanceOfSatisfying(
                        Answer.Primary.class, p -> assertThat(p.timeline()).isEqualTo(2));
        standby.sql("CREATE TABLE public.written (x int)");
        TimeLimit.assertWithin("the promotion", took, Duration.ofSeconds(5));
    }

    /** After two failed connections in a row, a standby sleeps even if it has read the request. */
    @Test
    void isPromotedAtOnceWhileItReconnects() throws IOException {
        expectDone(primary.server.stop(StopMode.FAST, Optional.empty(), ShutdownListener.NONE));
        Files.writeString(
                standby.dataDir().resolve("postgresql.auto.conf"),
                "wal_retrieve_retry_interval = '30s'\n");
        try (ServerSocket silent =
                new ServerSocket(primary.port, 5, InetAddress.getLoopbackAddress())) {
            silent.setSoTimeout(10_000);
            expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
            silent.accept().close();
            try (Socket _ = silent.accept()) {
                expectDone(standby.server.promote(Duration.ofSeconds(10), new Cancellation()));
            }
        }
        assertThat(standby.dataDir().resolve("promote")).doesNotExist();
    }

    @Test
    void restartsOnlyOnceToStayOffALaterTimeline() throws IOException {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        String first = startTimeAfterCheck();
        assertThat(startTimeAfterCheck()).as("no later timeline").isEqualTo(first);

        Files.writeString(
                standby.dataDir().resolve("pg_wal/00000002.history"), "1\t1/0\ttest restore\n");
        String second = startTimeAfterCheck();
        assertThat(second).isNotEqualTo(first);
        assertThat(startTimeAfterCheck()).as("it ignores that timeline already").isEqualTo(second);

        expectDone(standby.server.promote(LIMIT, new Cancellation()));
        assertThat(await(standby.server.history(3)).entries())
                .map(TimelineHistory.Entry::timeline)
                .containsExactly(1);
    }

    private String startTimeAfterCheck() {
        expectDone(standby.server.keepTimeline(1, ArchivePatience.FULL, LIMIT, new Cancellation()));
        return standby.observeUntil(StandbyIT::streaming)
                .answer()
                .orElseThrow()
                .info()
                .postmasterStartTime();
    }

    private static List<LocalServer.Sender> senders(LocalServer server) {
        return server.answer().map(answer -> answer.info().senders()).orElse(List.of());
    }

    @Test
    void aStandbyHasEverythingThatTheListenerNames() {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        standby.observeUntil(StandbyIT::streaming);
        primary.sql("CREATE TABLE public.t AS SELECT generate_series(1, 10000) AS x");
        BlockingQueue<CleanShutdown> told = new LinkedBlockingQueue<>();

        expectDone(primary.server.stop(StopMode.FAST, Optional.of(LIMIT), told::add));

        Lsn last = told.remove().lastLsn();
        assertThat(told).isEmpty();
        Answer.Standby answer = (Answer.Standby) standby.observe().answer().orElseThrow();
        assertThat(answer.position()).isGreaterThanOrEqualTo(last);
    }

    @Test
    void aStoppedStandbyStartsWithItsLastGoodUpstreamWhenNobodyIsKnown() throws IOException {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        standby.observeUntil(StandbyIT::streaming);
        expectDone(standby.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));

        expectDone(standby.server.startAsStandby(StandbyTarget.NOBODY, LIMIT, new Cancellation()));

        standby.observeUntil(StandbyIT::streaming);
        assertThat(Files.readString(standby.dataDir().resolve("postgresql.conf")))
                .contains("primary_conninfo = 'host=127.0.0.1")
                .doesNotContain("rep:pass");
    }

    @Test
    void aReceiverThatIsStillConnectedToAnotherPortDoesNotFollow() throws Exception {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        standby.observeUntil(StandbyIT::streaming);
        String receiver = standby.query("SELECT pid FROM pg_stat_wal_receiver");
        assertThat(new ProcessBuilder("kill", "-STOP", receiver).start().waitFor()).isZero();
        try (ServerFixture other = new ServerFixture(standby.home, "pg-3")) {
            StandbyTarget target = StandbyTarget.of(other.upstream(Optional.of("pg_2")));
            expectDone(standby.server.follow(target));
            standby.observeUntil(
                    _ -> standby.query("SHOW primary_conninfo").contains("port=" + other.port));
            standby.observe();

            assertThat(await(standby.server.follows(target))).isFalse();

            assertThat(new ProcessBuilder("kill", "-CONT", receiver).start().waitFor()).isZero();
            standby.observeUntil(_ -> await(standby.server.follows(target)));
        } finally {
            new ProcessBuilder("kill", "-CONT", receiver).start().waitFor();
        }
    }

    @Test
    void aRunningStandbyIsSentElsewhereByReload() {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        standby.observeUntil(StandbyIT::streaming);
        StandbyTarget withoutSlot = StandbyTarget.of(primary.upstream(Optional.empty()));
        String started = startTime(standby.observe());

        assertThat(await(standby.server.follows(withoutSlot))).isFalse();
        expectDone(standby.server.follow(withoutSlot));

        LocalServer seen =
                standby.observeUntil(s ->
                        streaming(s)
                                && ((Answer.Standby) s.answer().orElseThrow())
                                        .receiver()
                                        .orElseThrow()
                                        .slotName()
                                        .isEmpty());
        assertThat(await(standby.server.follows(withoutSlot))).isTrue();
        assertThat(startTime(seen)).isEqualTo(started);
        expectDone(standby.server.follow(StandbyTarget.NOBODY));
        standby.observeUntil(StandbyIT::streaming);
    }

    private static String startTime(LocalServer server) {
        return server.answer().orElseThrow().info().postmasterStartTime();
    }

    @Test
    void anOldPrimaryStartsAsAStandbyOfTheNewOne() {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        standby.observeUntil(StandbyIT::streaming);
        expectDone(primary.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
        expectDone(standby.server.promote(LIMIT, new Cancellation()));

        expectDone(
                primary.server.startAsStandby(
                        StandbyTarget.of(standby.upstream(Optional.empty())),
                        LIMIT,
                        new Cancellation()));

        // it streams the end of timeline 1 first
        primary.observeUntil(s -> streaming(s) && timeline(s) == 2);
    }

    private static int timeline(LocalServer seen) {
        return ((Answer.Standby) seen.answer().orElseThrow()).timeline();
    }

    @Test
    void aCrashedPrimaryWithWritesThatNobodyHasIsRewound() {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        standby.observeUntil(StandbyIT::streaming);
        primary.sql("CREATE TABLE public.t (x text)");
        standby.observeUntil(s ->
                ((Answer.Standby) s.answer().orElseThrow())
                                .replayedLsn()
                                .compareTo(flushed(primary))
                        >= 0);
        expectDone(standby.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
        primary.sql("INSERT INTO public.t VALUES ('lost')");
        expectDone(
                primary.server.stop(StopMode.IMMEDIATE, Optional.of(LIMIT), ShutdownListener.NONE));
        expectDone(standby.server.startAsStandby(StandbyTarget.NOBODY, LIMIT, new Cancellation()));
        standby.server.pauseWalRecycling();
        expectDone(standby.server.setSynchronousStandbyNames(Optional.of("")));
        expectDone(standby.server.promote(LIMIT, new Cancellation()));
        standby.sql("INSERT INTO public.t VALUES ('kept')");
        assertThat(standby.query("SHOW wal_recycle")).isEqualTo("off");
        expectDone(standby.server.checkpoint());
        await(standby.server.resumeWalRecycling().map(true));
        standby.observeUntil(_ -> standby.query("SHOW wal_recycle").equals("on"));
        assertThat(await(standby.server.checkpointedOn(2))).isTrue();
        assertThat(await(standby.server.history(2)).entries()).hasSize(1);

        Upstream leader = standby.upstream(Optional.empty());
        assertThat(primary.observe().control().orElseThrow().state().unclean()).isTrue();
        assertThat(primary.server.canRewind()).isTrue();
        expectDone(primary.server.recoverInSingleUserMode(new Cancellation()));
        assertThat(await(primary.server.assess(leader))).isInstanceOf(Divergence.Diverged.class);
        expectDone(primary.server.rewind(leader, new Cancellation()));
        expectDone(
                primary.server.startAsStandby(StandbyTarget.of(leader), LIMIT, new Cancellation()));

        primary.observeUntil(s -> streaming(s) && timeline(s) == 2);
        assertThat(primary.query("SELECT string_agg(x, ',') FROM public.t")).isEqualTo("kept");
        assertThat(await(primary.server.assess(leader))).isInstanceOf(Divergence.None.class);
    }

    private static Lsn flushed(ServerFixture server) {
        return ((Answer.Primary) server.observe().answer().orElseThrow()).flushedLsn();
    }

    @Test
    void aDirectoryWithUnfinishedWorkIsNeverStarted() throws IOException {
        Files.writeString(standby.dataDir().resolve(UnfinishedMarker.NAME), "clone");

        assertThat(standby.observe().data())
                .isEqualTo(
                        new LocalServer.DataDirectory.Unfinished(LocalServer.UnfinishedWork.CLONE));
        assertThat(await(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation())))
                .isInstanceOf(OperationResult.Failed.class);
        assertThat(await(standby.server.startAsPrimary(LIMIT, new Cancellation())))
                .isInstanceOf(OperationResult.Failed.class);
    }

    @Test
    void aVoterConfirmsNoCommitsUntilItFollowsALeaderAgain() {
        expectDone(standby.server.startAsStandby(followPrimary(), LIMIT, new Cancellation()));
        expectDone(primary.server.setSynchronousStandbyNames(Optional.of("ANY 1 (\"pg-2\")")));
        awaitSender("pg-2", "quorum");
        assertThat(confirms(standby.observeUntil(StandbyIT::streaming))).isTrue();

        expectDone(standby.server.follow(StandbyTarget.WITHOUT_CONFIRMING));

        standby.observeUntil(seen -> streaming(seen) && !confirms(seen));
        awaitSender("voting/pg-2", "async");
        assertThat(await(standby.server.follows(followPrimary()))).isFalse();
        expectDone(standby.server.follow(followPrimary()));
        awaitSender("pg-2", "quorum");
        aDetachedStandbyGetsNoWalAndKeepsItsVote();
    }

    private void aDetachedStandbyGetsNoWalAndKeepsItsVote() {
        expectDone(primary.server.setSynchronousStandbyNames(Optional.of("")));
        expectDone(standby.server.follow(StandbyTarget.DETACHED));
        primary.observeUntil(seen -> senders(seen).isEmpty());
        primary.sql("CREATE TABLE public.late ()");

        expectDone(standby.server.restart(LIMIT, new Cancellation()));

        standby.observeUntil(seen ->
                seen.answer().orElse(null) instanceof Answer.Standby answer
                        && !answer.receivedLsn().isZero());
        String tables = "SELECT count(*) FROM pg_class WHERE relname = 'late'";
        assertThat(standby.query(tables)).isEqualTo("0");
        assertThat(await(standby.server.follows(followPrimary()))).isFalse();
        expectDone(standby.server.follow(followPrimary()));
        standby.observeUntil(_ -> standby.query(tables).equals("1"));
    }

    private static boolean confirms(LocalServer seen) {
        return ((Answer.Standby) seen.answer().orElseThrow()).confirms();
    }

    private void awaitSender(String name, String syncState) {
        primary.observeUntil(seen ->
                senders(seen).stream()
                        .map(sender -> sender.applicationName() + " " + sender.syncState())
                        .toList()
                        .equals(List.of(name + " " + syncState)));
    }

    /**
     * Each segment takes half a second to restore, and PostgreSQL replays all before it promotes.
     */
    @Test
    void aPromotionOutlastsItsLimitWhileReplayAdvances() {
        primary.sql("CREATE TABLE public.t (x int)");
        for (int segment = 0; segment < 16; segment++) {
            primary.sql("INSERT INTO public.t VALUES (1)", "SELECT pg_switch_wal()");
        }
        startFromArchive(
                "case %f in *.history) exit 1;; esac; sleep 0.5; cp "
                        + primary.dataDir().resolve("pg_wal")
                        + "/%f %p");

        expectDone(standby.server.promote(Duration.ofSeconds(5), new Cancellation()));

        assertThat(standby.query("SELECT count(*) FROM public.t")).isEqualTo("16");
    }

    @Test
    void aPromotionWhoseReplayStandsStillStopsTheServer() throws IOException {
        startFromArchive("while test -f hang; do sleep 0.1; done; exit 1");
        Files.createFile(standby.dataDir().resolve("hang"));

        OperationResult result =
                await(standby.server.promote(Duration.ofSeconds(1), new Cancellation()));

        assertThat(result)
                .isInstanceOfSatisfying(
                        OperationResult.Failed.class,
                        failed ->
                                assertThat(failed.reason())
                                        .contains("hasn't advanced", "was stopped"));
        assertThat(standby.observe().running()).isFalse();
    }

    private void startFromArchive(String restoreCommand) {
        StandbyTarget.Archive archive =
                new StandbyTarget.Archive(
                        Optional.of(restoreCommand), Optional.empty(), Optional.empty());
        expectDone(
                standby.server.startAsStandby(
                        new StandbyTarget(
                                StandbyTarget.Source.ARCHIVE,
                                Optional.empty(),
                                Optional.of(archive)),
                        LIMIT,
                        new Cancellation()));
    }
}
