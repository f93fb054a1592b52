package io.kumki.agent.postgres.settings;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A standby returns after a failover. The archive has the new timeline's history, but none of its
 * segments yet. It also has the segment of the fork, as the old primary continued it.
 *
 * <p>Row 1 is in an earlier segment, and row 2 is just before the fork. After the fork, the new
 * primary has row 3 and the old one has row 99.
 */
class LateSegmentsIT {

    private static final Map<String, String> FAST =
            Map.of("fsync", "off", "wal_retrieve_retry_interval", "200ms");
    private static final String ROWS = "SELECT string_agg(x::text, ',' ORDER BY x) FROM public.t";

    @TempDir Path directory;
    private ServerFixture old;
    private ServerFixture next;
    private ServerFixture absent;

    @BeforeEach
    void failOver() throws IOException {
        old = new ServerFixture(directory, "old", FAST);
        next = new ServerFixture(directory, "next", FAST);
        absent = new ServerFixture(directory, "absent", FAST);
        old.bootstrapped()
                .sql(
                        "CREATE TABLE public.t (x int)",
                        "SELECT pg_create_physical_replication_slot('keeps_wal', true)");
        expectDone(absent.server.cloneFrom(upstream(old), false, new Cancellation()));
        expectDone(next.server.cloneFrom(upstream(old), false, new Cancellation()));
        start(
                next,
                new StandbyTarget(StandbyTarget.Source.MEMBER, upstream(old), Optional.empty()));
        old.sql(
                "INSERT INTO public.t VALUES (1)",
                "SELECT pg_switch_wal()",
                "CHECKPOINT",
                "INSERT INTO public.t VALUES (2)");
        awaitRows(next, "1,2");
        expectDone(next.server.promote(LIMIT, new Cancellation()));
        next.sql("INSERT INTO public.t VALUES (3)");
        old.sql("INSERT INTO public.t VALUES (99)", "SELECT pg_switch_wal()");
        Files.copy(
                next.dataDir().resolve("pg_wal/00000002.history"),
                old.dataDir().resolve("pg_wal/00000002.history"));
    }

    @AfterEach
    void stop() {
        absent.close();
        next.close();
        old.close();
    }

    @Test
    void itLeavesTheOldTimelineAtTheFork() {
        start(absent, new StandbyTarget(StandbyTarget.Source.MEMBER, upstream(next), archive()));

        await().atMost(LIMIT).until(() -> absent.query(ROWS).matches("1,2,.*"));
        assertThat(absent.query(ROWS)).isEqualTo("1,2,3");
    }

    @Test
    void withoutAnUpstreamItGetsAllCommitsBeforeTheForkAndNoOthers() {
        start(absent, new StandbyTarget(StandbyTarget.Source.ARCHIVE, Optional.empty(), archive()));

        expectDone(absent.server.promote(LIMIT, new Cancellation()));

        assertThat(absent.query(ROWS)).isEqualTo("1,2");
    }

    @Test
    void itCanBeRewoundAfterReplayPastTheForkAndAFailedStart() {
        start(absent, StandbyTarget.of(upstream(old).orElseThrow()));
        awaitRows(absent, "1,2,99");
        absent.sql("CHECKPOINT");
        expectDone(absent.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
        var target = new StandbyTarget(StandbyTarget.Source.MEMBER, upstream(next), archive());
        assertThat(
                        ServerFixture.await(
                                absent.server.startAsStandby(target, LIMIT, new Cancellation())))
                .isInstanceOf(OperationResult.Failed.class);

        expectDone(next.server.checkpoint());
        expectDone(absent.server.rewind(upstream(next).orElseThrow(), new Cancellation()));

        start(absent, target);
        awaitRows(absent, "1,2,3");
    }

    /** The old primary's WAL directory serves as the archive. */
    private Optional<StandbyTarget.Archive> archive() {
        String command = "cp '" + old.dataDir() + "/pg_wal/%f' \"%p\"";
        return Optional.of(
                new StandbyTarget.Archive(
                        Optional.of(command), Optional.empty(), Optional.empty()));
    }

    private static Optional<Upstream> upstream(ServerFixture primary) {
        return Optional.of(primary.upstream(Optional.empty()));
    }

    private static void start(ServerFixture standby, StandbyTarget target) {
        expectDone(standby.server.startAsStandby(target, LIMIT, new Cancellation()));
    }

    private static void awaitRows(ServerFixture standby, String rows) {
        await().atMost(LIMIT).until(() -> rows.equals(standby.query(ROWS)));
    }
}
