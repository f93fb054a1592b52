package io.kumki.agent.postgres.rejoin.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.files.ArchiveBacklog;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.Poll;
import io.kumki.agent.postgres.rejoin.TestServer;
import io.kumki.agent.postgres.rejoin.archive.EarlyArchiving;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.diverged.KeptWal;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.OperationOutcome.Weighed;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A crashed primary with a small database and much WAL is copied, and nothing of it is lost. */
@Timeout(180)
class QuickerCopyIT {

    private static final Cancellation NEVER = new Cancellation();

    @TempDir Path base;

    @Test
    void theCopyKeepsUnarchivedAndDivergedWalAndTheOldDataUntilItIsComplete() throws Exception {
        Path archive = base.resolve("archive");
        try (TestServer a = TestServer.at(base, "a").create("--data-checksums");
                TestServer b = TestServer.at(base, "b")) {
            a.stop("fast");
            a.append(
                    """
                    autovacuum = off
                    max_wal_size = '1GB'
                    archive_mode = on
                    archive_command = 'test ! -e %1$s/%%f.refused && cp %%p %1$s/%%f'
                    """
                            .formatted(archive));
            a.start().sql("CREATE TABLE public.t (n int)");
            b.cloning().run(Optional.of(a.asUpstream()), false, NEVER);
            b.append("archive_mode = off\n");
            b.follow(a).start();
            assertThat(weigh(a, b).reason()).contains("doesn't come from the local one");
            for (int segment = 0; segment < 6; segment++) {
                a.sql("INSERT INTO public.t VALUES (1)");
                a.sql("SELECT pg_switch_wal()");
            }
            a.sql("INSERT INTO public.t VALUES (1)");
            Poll.until(
                    "b has everything", () -> b.ask("SELECT count(*) FROM public.t"), "7"::equals);
            b.promote();
            a.sql("INSERT INTO public.t VALUES (2)");
            a.stop("immediate");
            List<String> due =
                    new ArchiveBacklog(a.dataDir)
                            .ofServer().stream().filter(name -> !name.contains(".")).toList();
            String refused = due.getLast();
            byte[] content = Files.readAllBytes(a.dataDir.resolve("pg_wal").resolve(refused));
            Files.createFile(Files.createDirectory(archive).resolve(refused + ".refused"));

            assertThat(weigh(a, b)).matches(Weighed::copies);
            aLeaderWithoutChecksumsIsNotCopied(a, b);
            aFailedCopyChangesNothing(a, b);
            assertThat(copy(a, b)).isInstanceOf(OperationResult.Done.class);

            assertThat(due.subList(0, due.size() - 1))
                    .hasSizeGreaterThan(4)
                    .allSatisfy(name -> assertThat(archive.resolve(name)).hasSize(content.length));
            assertThat(new ArchiveBacklog(a.dataDir).find(refused).orElseThrow())
                    .hasBinaryContent(content);
            assertThat(new ArchiveBacklog(a.dataDir).pending()).contains(refused);
            assertThat(new KeptWal(a.config()).described())
                    .singleElement()
                    .asString()
                    .startsWith("diverged WAL with 1 commit ");
            a.follow(b).start();
            assertThat(a.ask("SELECT sum(n) FROM public.t")).isEqualTo("7");
            assertThat(weigh(a.basebackupOption("max-rate", "1M"), b).reason())
                    .contains("--max-rate");
        }
    }

    private static Weighed weigh(TestServer server, TestServer leader) {
        return new CopyOrRewind(server.config(), server.programs()).weigh(leader.asUpstream());
    }

    private static OperationResult copy(TestServer server, TestServer leader) throws Exception {
        EarlyArchiving archiving = new EarlyArchiving(server::config, server.programs());
        Clone clone = server.cloning();
        archiving.begin();
        archiving.finish();
        assertThat(
                        clone.prepare(
                                Optional.of(leader.asUpstream()),
                                Optional.empty(),
                                ClonePurpose.INSTEAD_OF_REWIND))
                .isInstanceOf(OperationResult.Done.class);
        return clone.run(Optional.of(leader.asUpstream()), true, NEVER);
    }

    private static void aLeaderWithoutChecksumsIsNotCopied(TestServer server, TestServer leader)
            throws Exception {
        checksums(leader, "--disable");
        assertThat(weigh(server, leader).reason()).contains("the leader has no data checksums");
        checksums(leader, "--enable");
    }

    private static void checksums(TestServer server, String option) throws Exception {
        server.stop("fast");
        assertThat(
                        Programs.run(
                                server.programs()
                                        .call(
                                                "pg_checksums",
                                                option,
                                                "--no-sync",
                                                server.dataDir.toString())))
                .matches(ProgramRun::succeeded);
        server.start();
    }

    /** The leader has a page whose checksum is wrong, so this member has the better copy. */
    private static void aFailedCopyChangesNothing(TestServer server, TestServer leader)
            throws Exception {
        leader.sql("CREATE TABLE public.damaged AS SELECT 1 AS n");
        leader.sql("CHECKPOINT");
        Path file =
                leader.dataDir.resolve(leader.ask("SELECT pg_relation_filepath('public.damaged')"));
        byte[] page = Files.readAllBytes(file);
        page[page.length - 1] ^= 1;
        Files.write(file, page);

        assertThat(copy(server, leader).toString()).contains("checksum");

        assertThat(UnfinishedMarker.isWhole(server.dataDir)).isTrue();
        assertThat(server.control().state()).isEqualTo(ClusterState.IN_PRODUCTION);
        leader.sql("DROP TABLE public.damaged");
    }
}
