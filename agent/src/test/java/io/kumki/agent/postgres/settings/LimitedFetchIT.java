package io.kumki.agent.postgres.settings;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.common.files.AtomicFiles;
import io.kumki.ha.model.StandbyTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standby whose archive fails, is slow, or hangs. */
class LimitedFetchIT {

    private static final Map<String, String> FAST =
            Map.of("fsync", "off", "wal_retrieve_retry_interval", "200ms");

    @Test
    void theArchiveStopsNeitherStreamingNorAPromotion(@TempDir Path directory) throws IOException {
        try (ServerFixture primary = new ServerFixture(directory, "one", FAST).bootstrapped();
                ServerFixture standby = new ServerFixture(directory, "two", FAST)) {
            primary.sql(
                    "CREATE TABLE public.t (x int)",
                    "SELECT pg_create_physical_replication_slot('keeps_wal', true)");
            var upstream = Optional.of(primary.upstream(Optional.empty()));
            expectDone(standby.server.cloneFrom(upstream, false, new Cancellation()));
            Path command = directory.resolve("command");
            var archive =
                    Optional.of(
                            new StandbyTarget.Archive(
                                    Optional.of("sh '" + command + "' %f \"%p\""),
                                    Optional.empty(),
                                    Optional.empty()));

            // as ssh does, and PostgreSQL alone would shut down
            Files.writeString(command, "exit 255");
            expectDone(
                    standby.server.startAsStandby(
                            new StandbyTarget(
                                    StandbyTarget.Source.ARCHIVE, Optional.empty(), archive),
                            LIMIT,
                            new Cancellation()));

            // one segment takes longer than the limit, and all other calls hang
            shortenLimit(standby);
            primary.sql("INSERT INTO public.t VALUES (1)");
            String segment = primary.query("SELECT pg_walfile_name(pg_switch_wal())");
            Path open = directory.resolve("open");
            Path pid = directory.resolve("pid");
            Files.writeString(
                    command,
                    """
                    case $1 in
                    %s) until [ -e %s ]; do sleep 0.1; done; cp %s/pg_wal/$1 $2 ;;
                    *) echo $$ >%s; exec sleep 600 ;;
                    esac
                    """
                            .formatted(segment, open, primary.dataDir(), pid));
            await().atMost(LIMIT)
                    .until(() ->
                            standby.query("SELECT pg_read_file(pg_current_logfile())")
                                    .contains("delivered nothing for 2 s"));
            Files.createFile(open);
            awaitRows(standby, "1");

            primary.sql("INSERT INTO public.t VALUES (2)");
            expectDone(
                    standby.server.follow(
                            new StandbyTarget(StandbyTarget.Source.MEMBER, upstream, archive)));
            shortenLimit(standby);
            awaitRows(standby, "2");

            expectDone(standby.server.promote(LIMIT, new Cancellation()));

            standby.sql("INSERT INTO public.t VALUES (3)");
            assertThat(standby.dataDir().resolve("pg_wal"))
                    .isDirectoryNotContaining("glob:**KUMKI*");
            long hanging = Long.parseLong(Files.readString(pid).strip());
            await().until(() -> ProcessIdentity.of(hanging).isEmpty());
        }
    }

    /** Saves the test's time. The agent's next write of the settings undoes it. */
    private static void shortenLimit(ServerFixture standby) throws IOException {
        Path script = standby.dataDir().resolve("kumki-fetch-wal.sh");
        AtomicFiles.replace(
                script,
                Files.readString(script).replace("\nLIMIT=1500", "\nLIMIT=200"),
                AtomicFiles.Access.OWNER);
    }

    private static void awaitRows(ServerFixture standby, String count) {
        await().atMost(LIMIT)
                .until(() -> standby.query("SELECT count(*) FROM public.t").equals(count));
    }

    @Test
    void aSegmentEndsWhereTheHistoryLeavesItsTimeline(@TempDir Path data) throws IOException {
        // segments of 1 MB. A name has hexadecimal timelines, and a history file decimal ones
        Files.writeString(
                Files.createDirectory(data.resolve("pg_wal")).resolve("0000000C.history"),
                "1\t0/3000000\tnone\n\n10\t1A/FFF00005\tnone\n\n11\t1B/200000\tnone\n");
        String whole = "w".repeat(1 << 20);
        Files.writeString(data.resolve("archived"), whole);

        assertThat(fetch(data, "0000000A0000001A00000FFF")).hasValue(whole);
        assertThat(fetch(data, "0000000C0000001B00000002")).hasValue(whole);

        assertThat(fetch(data, "0000000A0000001A00000FFE")).hasValue(whole);
        assertThat(fetch(data, "0000000A0000001A00000FFF"))
                .hasValue("wwwww" + "\0".repeat(whole.length() - 5));
        assertThat(fetch(data, "0000000A0000001B00000000")).isEmpty();
        assertThat(fetch(data, "0000000B0000001B00000001")).hasValue(whole);
        assertThat(fetch(data, "0000000B0000001B00000002")).isEmpty();
    }

    @Test
    void aLocalSegmentThatReachesTheForkIsNotReplaced(@TempDir Path data) throws IOException {
        Path wal = Files.createDirectory(data.resolve("pg_wal"));
        Files.writeString(wal.resolve("00000002.history"), "1\t0/100005\tnone\n");
        Files.writeString(data.resolve("archived"), "w".repeat(1 << 20));
        assertThat(fetch(data, "000000020000000000000002")).isPresent();
        String segment = "000000010000000000000001";

        Files.writeString(wal.resolve(segment), "wwww" + "\0".repeat((1 << 20) - 4));
        assertThat(fetch(data, segment)).hasValue("wwwww" + "\0".repeat((1 << 20) - 5));

        Files.writeString(wal.resolve(segment), "wwwwww" + "\0".repeat((1 << 20) - 6));
        assertThat(fetch(data, segment)).isEmpty();
    }

    @Test
    void aCompleteLocalSegmentIsFetchedOnlyAtTheSecondRequest(@TempDir Path data)
            throws IOException {
        Path wal = Files.createDirectory(data.resolve("pg_wal"));
        Files.writeString(data.resolve("archived"), "archived");
        int lastPage = (1 << 20) - 8192;
        ByteBuffer segment =
                ByteBuffer.allocate(1 << 20)
                        .order(ByteOrder.nativeOrder())
                        .putLong(lastPage + 8, 0x1A_0020_0000L + lastPage);
        Files.write(wal.resolve("000000010000001A00000002"), segment.array());
        segment.putLong(lastPage + 8, 0x1A_0030_0000L + lastPage);
        Files.write(wal.resolve("000000010000001A00000003"), segment.array());
        Files.write(wal.resolve("000000010000001A00000004"), segment.array());

        assertThat(fetch(data, "000000010000001A00000002")).isEmpty();
        assertThat(fetch(data, "000000010000001A00000003")).isEmpty();
        assertThat(fetch(data, "000000010000001A00000002")).hasValue("archived");
        assertThat(fetch(data, "000000010000001A00000003")).hasValue("archived");
        assertThat(fetch(data, "000000010000001A00000004"))
                .as("a recycled file")
                .hasValue("archived");
    }

    /** Asks as a standby does. */
    private static Optional<String> fetch(Path data, String segment) throws IOException {
        String path = "pg_wal/RECOVERYXLOG";
        String call =
                LimitedFetch.install(
                                new TreeMap<>(Map.of("restore_command", "cp archived %p")), data)
                        .getOrDefault("restore_command", "")
                        .replace("%f", segment)
                        .replace("%p", path);
        return Programs.run(ProgramCall.of(List.of("/bin/sh", "-c", call)).in(data)).succeeded()
                ? Optional.of(Files.readString(data.resolve(path)))
                : Optional.empty();
    }

    @Test
    void otherCallersGetTheCommandsOwnAnswer(@TempDir Path directory) throws IOException {
        Path data = Files.createDirectory(directory.resolve("it's data"));
        SortedMap<String, String> plain =
                new TreeMap<>(Map.of("restore_command", "test 'a b' = \"a b\" && exit 200"));

        SortedMap<String, String> limited = LimitedFetch.install(plain, data);

        assertThat(LimitedFetch.unwrap(limited)).isEqualTo(plain);
        assertThat(LimitedFetch.install(limited, data)).isEqualTo(limited);
        String call = limited.getOrDefault("restore_command", "").replace("%p", "pg_wal/segment");
        assertThat(Programs.run(ProgramCall.of(List.of("/bin/sh", "-c", call))).exitCode())
                .isEqualTo(200);
    }
}
