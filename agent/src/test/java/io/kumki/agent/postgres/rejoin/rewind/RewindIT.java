package io.kumki.agent.postgres.rejoin.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.files.ArchiveBacklog;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.Poll;
import io.kumki.agent.postgres.rejoin.TestServer;
import io.kumki.agent.postgres.rejoin.data.OwnFiles;
import io.kumki.agent.postgres.rejoin.data.SingleUserRecovery;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.diverged.KeptWal;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.Upstream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A crashed former primary whose log since the fork lies in an archive only. */
@Timeout(180)
@Tag("smoke")
class RewindIT {

    private static final Cancellation NEVER = new Cancellation();

    /** What PostgreSQL's manual says that a role other than a superuser needs for pg_rewind. */
    private static final List<String> RIGHTS =
            List.of(
                    "pg_ls_dir(text, boolean, boolean)",
                    "pg_stat_file(text, boolean)",
                    "pg_read_binary_file(text)",
                    "pg_read_binary_file(text, bigint, bigint, boolean)");

    @TempDir Path base;

    @Test
    void aCrashedPrimaryIsRecoveredAndRewoundWithLogFromTheArchiveByARoleWithTheLeastRights()
            throws Exception {
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            a.sql("CREATE ROLE rewinder LOGIN PASSWORD '" + TestServer.PASSWORD + "'");
            for (String function : RIGHTS) {
                a.sql("GRANT EXECUTE ON FUNCTION pg_catalog." + function + " TO rewinder");
            }
            a.sql("CREATE TABLE public.t (n int)");
            // an automatic ANALYZE would be one more commit
            a.sql("ALTER SYSTEM SET autovacuum = off");
            a.sql("SELECT pg_reload_conf()");
            b.cloning().run(Optional.of(a.asUpstream()), false, NEVER);
            b.follow(a).start();
            a.sql("CREATE TABLE public.many AS SELECT generate_series(1, 40000) AS n");
            String at = a.ask("SELECT pg_current_wal_flush_lsn()");
            Poll.until(
                    "b has everything",
                    () -> b.ask("SELECT coalesce(pg_last_wal_replay_lsn() >= '" + at + "', false)"),
                    "t"::equals);
            long checkpointer =
                    Long.parseLong(
                            b.ask(
                                    "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"));
            signal("STOP", checkpointer);
            b.promote();
            b.sql("INSERT INTO public.t VALUES (2)");
            for (int i = 0; i < 3; i++) {
                a.sql("INSERT INTO public.t VALUES (1)");
                a.sql("SELECT pg_switch_wal()");
            }
            a.sql("CHECKPOINT");
            a.sql("INSERT INTO public.t VALUES (1)");
            crash(a);
            a.rewindAs("rewinder");

            // in the order of the ladder's rungs
            assertThat(a.check().assess(b.asUpstream())).isInstanceOf(Divergence.Unknown.class);
            SingleUserRecovery recovery = new SingleUserRecovery(a::config, a.programs());
            assertThat(recovery.run(NEVER)).isInstanceOf(OperationResult.Done.class);
            assertThat(a.control().state()).isEqualTo(ClusterState.SHUT_DOWN);
            assertThat(a.check().assess(b.asUpstream())).isInstanceOf(Divergence.Diverged.class);

            // control files are what pg_rewind compares: it would find nothing to do, and say
            // "done"
            assertThat(b.control().timeline()).isEqualTo(1);
            assertThat(a.rewind().run(b.asUpstream(), NEVER))
                    .isInstanceOfSatisfying(
                            OperationResult.Postponed.class,
                            wait ->
                                    assertThat(wait.reason())
                                            .contains("no checkpoint on timeline 2"));
            signal("CONT", checkpointer);
            Path archive = Files.createDirectory(base.resolve("archive"));
            archived(a, archive);
            onlyASuperuserHurriesTheCheckpoint(a, b);
            assertThat(a.rewind().run(b.asUpstream(), NEVER))
                    .isInstanceOfSatisfying(
                            OperationResult.Failed.class,
                            failed -> assertThat(failed.reason()).contains("nothing was changed"));
            String command = "cp " + archive + "/%f %p";
            ownFetchFindsAll(a, b, command);
            archived(a, archive);
            a.append("restore_command = '" + command + "'\n");
            b.sql("SELECT pg_switch_wal()");
            a.rewindOptions("--nonsense");
            assertThat(a.rewind().run(b.asUpstream(), NEVER).toString())
                    .contains("nonsense", "nothing was changed");
            a.rewindOptions("--debug", "--progress");
            commitsThatCannotBeKeptStopTheRewind(a, b);
            aSourceThatStopsAfterTheDryRunCostsNothing(a, b);
            assertThat(a.rewind().run(b.asUpstream(), NEVER))
                    .isInstanceOf(OperationResult.Done.class);
            keepsCommitsForTwoWeeks(a, "4 commits");
            assertThat(
                            b.ask(
                                    "SELECT pg_current_wal_insert_lsn() > '"
                                            + a.control().minRecoveryEnd()
                                            + "'"))
                    .as("an idle primary has a record beyond what the standby must replay")
                    .isEqualTo("t");
            a.append("restore_command = ''\n");
            a.follow(b).start();
            Poll.until("rows", () -> a.ask("SELECT n FROM public.t"), "2"::equals);
            assertThat(a.check().assess(b.asUpstream()))
                    .as("asked with the least rights")
                    .isInstanceOf(Divergence.None.class);
        }
    }

    /** It was ahead of the one that was promoted; pg_rewind alone refuses what it left. */
    @Test
    void aCrashedStandbyIsRecoveredAloneAndRewound() throws Exception {
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b");
                TestServer c = TestServer.at(base, "c")) {
            a.sql("CREATE TABLE public.t (n int)");
            a.sql("ALTER SYSTEM SET autovacuum = off");
            a.sql("SELECT pg_reload_conf()");
            for (TestServer standby : List.of(b, c)) {
                standby.cloning().run(Optional.of(a.asUpstream()), false, NEVER);
                standby.follow(a).start();
            }
            a.sql("INSERT INTO public.t VALUES (1)");
            Poll.until("b has it", () -> b.ask("SELECT count(*) FROM public.t"), "1"::equals);
            b.stop("fast");
            a.sql("INSERT INTO public.t VALUES (2)");
            Poll.until("c has more", () -> c.ask("SELECT count(*) FROM public.t"), "2"::equals);
            a.sql("CHECKPOINT");
            String at = a.ask("SELECT pg_current_wal_flush_lsn()");
            Poll.until(
                    "c could begin there",
                    () -> c.ask("SELECT pg_last_wal_replay_lsn() >= '" + at + "'"),
                    "t"::equals);
            c.sql("CHECKPOINT"); // its pages are on disk, and mustn't be without their log
            crash(c);
            a.stop("fast");
            b.start();
            b.promote();
            b.sql("CHECKPOINT");
            b.sql("INSERT INTO public.t VALUES (3)");
            assertThat(c.control().state()).isEqualTo(ClusterState.IN_ARCHIVE_RECOVERY);
            assertThat(c.check().assess(b.asUpstream())).isInstanceOf(Divergence.Diverged.class);
            assertThat(c.rewind().run(b.asUpstream(), NEVER))
                    .as("as it is")
                    .isInstanceOf(OperationResult.Failed.class);

            Path archive = base.resolve("archive");
            String segment = pendingSegment(c, archive);
            SingleUserRecovery recovery = new SingleUserRecovery(c::config, c.programs());
            assertThat(recovery.run(NEVER)).isInstanceOf(OperationResult.Done.class);
            assertThat(c.dataDir.resolve("standby.signal")).as("it is still a standby").exists();
            assertThat(c.check().assess(b.asUpstream())).isInstanceOf(Divergence.Diverged.class);
            byte[] unarchived = Files.readAllBytes(c.dataDir.resolve("pg_wal/" + segment));
            writeOwnFiles(b, "of b");
            writeOwnFiles(c, "of c");
            assertThat(c.rewind().run(b.asUpstream(), NEVER))
                    .isInstanceOf(OperationResult.Done.class);
            keepsCommitsForTwoWeeks(c, "1 commit");
            assertThat(new ArchiveBacklog(c.dataDir).pending())
                    .as("the archive is down")
                    .contains(segment);
            assertThat(new ArchiveBacklog(c.dataDir).find(segment).orElseThrow())
                    .hasBinaryContent(unarchived);
            assertThat(c.dataDir.resolve("standby.signal"))
                    .as("it can only start as a standby")
                    .exists();
            c.follow(b).start();
            Poll.until(
                    "rows",
                    () -> c.ask("SELECT string_agg(n::text, ' ' ORDER BY n) FROM public.t"),
                    "1 3"::equals);
            hasOwnFiles(c, "of c");
            assertThat(Files.isWritable(c.dataDir.resolve("notes"))).isFalse();
            c.stop("fast");
            ownFilesOutlastCopies(c, b);
        }
    }

    private void aSourceThatStopsAfterTheDryRunCostsNothing(TestServer server, TestServer leader)
            throws Exception {
        Path bin = TestServer.binDir().orElseThrow();
        Path script =
                Files.writeString(
                        base.resolve("late-rewind"),
                        """
                        #!/bin/sh
                        case "$*" in *--dry-run*) ;; *) %1$s/pg_ctl -s -D %2$s -m fast stop ;; esac
                        exec %1$s/pg_rewind "$@"
                        """
                                .formatted(bin, leader.dataDir));
        Files.setAttribute(script, "unix:mode", 0700);
        server.replaceProgram("pg_rewind", script);

        assertThat(server.rewind().run(leader.asUpstream(), NEVER))
                .isInstanceOf(OperationResult.Postponed.class);

        assertThat(leader.control().state()).isEqualTo(ClusterState.SHUT_DOWN);
        assertThat(UnfinishedMarker.isWhole(server.dataDir)).isTrue();
        server.replaceProgram("pg_rewind", bin.resolve("pg_rewind"));
        leader.start();
    }

    /** It then leaves what a killed agent would: a copy that has only begun. */
    private static void commitsThatCannotBeKeptStopTheRewind(TestServer server, TestServer leader)
            throws Exception {
        Path place = Files.writeString(Path.of(server.dataDir + ".kumki-diverged"), "in the way");
        assertThat(server.rewind().run(leader.asUpstream(), NEVER))
                .isInstanceOfSatisfying(
                        OperationResult.Failed.class,
                        failed ->
                                assertThat(failed.reason())
                                        .contains("the data stays", "kumkictl reinit"));
        assertThat(UnfinishedMarker.isWhole(server.dataDir)).isTrue();
        Files.delete(place);
        Files.writeString(Files.createDirectories(place.resolve(".kumki-part")).resolve("x"), "");
    }

    /** The commits are counted in the copies, so these are whole. */
    private static void keepsCommitsForTwoWeeks(TestServer server, String commits)
            throws Exception {
        KeptWal kept = new KeptWal(server.config());
        Path place = Path.of(server.dataDir + ".kumki-diverged");
        kept.removeExpired(Instant.now().plus(Duration.ofDays(13)));
        assertThat(kept.described())
                .singleElement()
                .asString()
                .startsWith("diverged WAL with " + commits + " that the cluster lacks")
                .contains(place.toString());

        kept.removeExpired(Instant.now().plus(Duration.ofDays(15)));
        assertThat(place).isEmptyDirectory();
    }

    /**
     * Marks a segment as due for an archive that doesn't exist yet. Not the last one, which the
     * recovery marks itself.
     */
    private static String pendingSegment(TestServer server, Path archive) throws Exception {
        Path wal = server.dataDir.resolve("pg_wal");
        String segment = ClusterLinks.name(ClusterLinks.walEntries(wal).getFirst());
        Files.deleteIfExists(wal.resolve("archive_status/" + segment + ".done"));
        Files.writeString(wal.resolve("archive_status/" + segment + ".ready"), "");
        server.append("archive_mode = on\narchive_command = 'cp %p " + archive + "/%f'\n");
        server.restoreCommand("false");
        return segment;
    }

    /** The promotion's own is spread over minutes. A role that may not hurry it waits for it. */
    private static void onlyASuperuserHurriesTheCheckpoint(TestServer a, TestServer b)
            throws Exception {
        assertThat(a.rewind().run(b.asUpstream(), NEVER))
                .as("rewinder")
                .isInstanceOf(OperationResult.Postponed.class);
        assertThat(b.control().timeline()).isEqualTo(1);
        a.rewindAs("unknown");
        Upstream member =
                new Upstream(
                        Optional.of(new MemberName("b")),
                        "127.0.0.1",
                        b.port,
                        "postgres",
                        Optional.empty());
        assertThat(a.rewind().run(member, NEVER))
                .as("a role that is never let in isn't waited for")
                .isInstanceOfSatisfying(
                        OperationResult.Failed.class,
                        failed -> assertThat(failed.reason()).contains("authentication failed"));
        a.rewindAs("postgres");
        assertThat(a.rewind().run(b.asUpstream(), NEVER))
                .as("superuser")
                .isInstanceOf(OperationResult.Failed.class);
        assertThat(b.control().timeline()).isEqualTo(2);
        a.rewindAs("rewinder");
    }

    /** How it is done for PostgreSQL 12, whose pg_rewind knows no restore_command. */
    private static void ownFetchFindsAll(TestServer a, TestServer b, String command) {
        ProgramCall dry =
                a.programs()
                        .call(
                                "pg_rewind",
                                "--dry-run",
                                "--target-pgdata=" + a.dataDir,
                                "--source-server=host=127.0.0.1 dbname=postgres user=rewinder port="
                                        + b.port)
                        .with("PGPASSWORD", TestServer.PASSWORD);
        assertThat(
                        new MissingWal(a.dataDir, Optional.empty(), NEVER)
                                .runWithFetching(() -> Programs.run(dry))
                                .succeeded())
                .isFalse();
        var run =
                new MissingWal(a.dataDir, Optional.of(command), NEVER)
                        .runWithFetching(() -> Programs.run(dry));
        assertThat(run.succeeded()).as(run.output()).isTrue();
    }

    /** Moves what comes before the last segment out of the way, as if archived and recycled. */
    private static void archived(TestServer server, Path archive) throws Exception {
        String last = WalSegment.at(1, server.control().checkpointLsn(), 16L << 20).name();
        try (Stream<Path> files = Files.list(server.dataDir.resolve("pg_wal"))) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString();
                if (name.matches("[0-9A-F]{24}") && name.compareTo(last) < 0) {
                    Files.move(file, archive.resolve(name), StandardCopyOption.REPLACE_EXISTING);
                }
            }
        }
    }

    private static void signal(String signal, long pid) {
        assertThat(
                        Programs.run(
                                        ProgramCall.of(
                                                List.of("kill", "-" + signal, Long.toString(pid))))
                                .succeeded())
                .isTrue();
    }

    private static void crash(TestServer server) throws Exception {
        ProcessHandle postmaster = server.process();
        List<ProcessHandle> children = postmaster.children().toList();
        postmaster.destroyForcibly();
        Poll.until(
                "the crashed server's processes are gone",
                () -> !postmaster.isAlive() && children.stream().noneMatch(ProcessHandle::isAlive),
                Boolean::booleanValue);
        Files.delete(server.dataDir.resolve("postmaster.pid")); // by which a test server is known
    }

    private static void ownFilesOutlastCopies(TestServer c, TestServer leader) throws Exception {
        Path link = Files.createSymbolicLink(c.dataDir.resolve("server.crt"), Path.of("../c.crt"));
        assertThat(c.cloning().run(Optional.of(leader.asUpstream()), false, NEVER))
                .isInstanceOf(OperationResult.Done.class);
        hasOwnFiles(c, "of c");
        assertThat(link).isSymbolicLink();

        // as an agent leaves it that is killed during a rewind
        new OwnFiles(c.config()).keep(c.programs(), OwnFiles.Logs.MOVED);
        UnfinishedMarker.beginRewind(c.dataDir);
        Files.copy(
                leader.dataDir.resolve("tls.key"),
                c.dataDir.resolve("tls.key"),
                StandardCopyOption.REPLACE_EXISTING);
        assertThat(c.cloning().run(Optional.of(leader.asUpstream()), false, NEVER))
                .isInstanceOf(OperationResult.Done.class);
        hasOwnFiles(c, "of c");
    }

    private static void writeOwnFiles(TestServer server, String text) throws Exception {
        server.append("ssl_key_file = 'tls.key'\n");
        Files.writeString(
                Files.createDirectory(server.dataDir.resolve("log")).resolve("Mon.log"), text);
        for (String name : List.of("tls.key", "notes")) {
            Files.setAttribute(
                    Files.writeString(server.dataDir.resolve(name), text), "unix:mode", 0400);
        }
    }

    private static void hasOwnFiles(TestServer server, String text) {
        assertThat(server.dataDir.resolve("log/Mon.log")).hasContent(text);
        assertThat(server.dataDir.resolve("tls.key"))
                .hasContent(text)
                .matches(key -> !Files.isWritable(key), "read-only");
        assertThat(Path.of(server.dataDir + ".kumki-own")).doesNotExist();
    }
}
