package io.kumki.agent.postgres.rejoin.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.EarlierCopyMarker;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.TestServer;
import io.kumki.agent.postgres.rejoin.data.CopyLog;
import io.kumki.agent.postgres.rejoin.data.IdleData;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replica methods that fail, hang, flood or are missing, and what takes over. */
@Timeout(120)
class ReplicaMethodsIT {

    @TempDir Path base;

    private static IdleData idle(TestServer server) throws IOException {
        return new IdleData(server.dataDir, new Cancellation());
    }

    private String script(String name, String body) throws IOException {
        Path file = Files.writeString(base.resolve(name), "#!/bin/sh\n" + body + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
        return file.toString();
    }

    @Test
    void brokenMethodsFallToTheNextInOrder() throws Exception {
        String args = base.resolve("args").toString();
        String flooding =
                script(
                        "flooding",
                        "echo \"$@\" >> "
                                + args
                                + "; mkdir -p "
                                + base.resolve("b")
                                + "; echo half > "
                                + base.resolve("b").resolve("half")
                                + "; head -c 3000000 /dev/zero | tr '\\0' x;"
                                + " echo the repository is empty >&2; exit 7");
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            b.replicaMethod("missing", new TreeMap<>(Map.of("command", "/no/such/program -x")));
            b.replicaMethod("flooding", new TreeMap<>(Map.of("command", flooding, "stanza", "s")));
            b.replicaMethods(List.of("missing", "flooding", "basebackup"));

            OperationResult result =
                    b.cloning().run(Optional.of(a.asUpstream()), false, new Cancellation());

            assertThat(result).isInstanceOf(OperationResult.Done.class);
            assertThat(result.toString()).contains("cloned by basebackup");
            assertThat(Path.of(args))
                    .content()
                    .startsWith("--stanza=s --scope=demo --role=replica --datadir=" + b.dataDir)
                    .contains("--connstring=host=127.0.0.1")
                    .doesNotContain(TestServer.PASSWORD);
            assertThat(b.dataDir.resolve("half")).doesNotExist();
            assertThat(b.dataDir.resolve("standby.signal")).exists();
            b.follow(a).start();
            assertThat(b.ask("SELECT pg_is_in_recovery()")).isEqualTo("t");
        }
    }

    @Test
    void aSourceThatShutsOutLeavesTheOldDirectory() throws Exception {
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            Optional<Upstream> source = Optional.of(a.asUpstream());
            assertThat(b.cloning().run(source, false, new Cancellation()).done()).isTrue();
            // as if there were no room for both: the source is read once before the old data goes
            Basebackup instead =
                    new Basebackup(b.config(), b.programs(), a.asUpstream(), new Cancellation());
            assertThat(instead.run(idle(b), true, Optional.empty()).summary())
                    .contains("exit code 0");
            assertThat(b.dataDir.resolve("PG_VERSION")).exists();
            aMethodThatKeepsDataRemovesTheMarkers(b, source);
            aSourceOfAnotherClusterIsRefused(b, source);
            aWrongResultLeavesTheOldData(b, source);
            aCopyThatIsNotOnDiskLeavesTheOldData(b, source);
            theLastStandbyIsOverwrittenOnlyOnRequest(b, source);
            pendingWalIsArchivedFirst(b, source);
            a.sql(
                    "ALTER ROLE "
                            + b.config().replication().username().orElseThrow()
                            + " PASSWORD 'another'");

            OperationResult result = b.cloning().prepare(source, source, ClonePurpose.REPLACE);

            assertThat(result.toString())
                    .contains("over the replication protocol, so the data directory stays")
                    .contains("password authentication failed");
            assertThat(b.cloning().run(source, false, new Cancellation()).done()).isFalse();
            assertThatThrownBy(() ->
                            method(b, "true").run(idle(b), source, false, true, Optional.empty()))
                    .hasMessageContaining("the trial read of the source failed");
            assertThatThrownBy(() -> instead.run(idle(b), true, Optional.empty()))
                    .hasMessageContaining("the trial read of the source failed");
            assertThat(UnfinishedMarker.read(b.dataDir)).isEmpty();
            b.follow(a).start();
            assertThat(b.ask("SELECT pg_is_in_recovery()")).isEqualTo("t");
        }
    }

    @Test
    void aDamagedPageOnTheSourceLeavesTheOldDirectory() throws Exception {
        try (TestServer a = TestServer.at(base, "a").create("--data-checksums");
                TestServer b = TestServer.at(base, "b")) {
            a.sql("CREATE TABLE public.orders AS SELECT 7 AS id");
            assertThat(
                            b.cloning()
                                    .run(Optional.of(a.asUpstream()), false, new Cancellation())
                                    .done())
                    .isTrue();
            Path table = a.dataDir.resolve(a.ask("SELECT pg_relation_filepath('public.orders')"));
            a.stop("fast");
            byte[] page = Files.readAllBytes(table);
            page[page.length - 1] ^= 1;
            Files.write(table, page);
            a.start();
            Basebackup copy =
                    new Basebackup(b.config(), b.programs(), a.asUpstream(), new Cancellation());

            assertThatThrownBy(() -> copy.run(idle(b), true, Optional.empty()))
                    .hasMessageContaining("the trial read of the source failed")
                    .hasMessageContaining("checksum");

            b.follow(a).start();
            assertThat(b.ask("SELECT id FROM public.orders")).isEqualTo("7");
        }
    }

    /** Such a method restores only what differs, and may leave unknown files in place. */
    private static void aMethodThatKeepsDataRemovesTheMarkers(
            TestServer b, Optional<Upstream> source) throws Exception {
        CoveredServerMarker.write(b.dataDir);
        Files.createFile(b.dataDir.resolve(EarlierCopyMarker.NAME));
        ReplicaMethod delta =
                ReplicaMethod.of(
                        "delta",
                        new TreeMap<>(Map.of("command", "true", "keep_data", "true")),
                        List::of);

        new MethodCopy(b.config(), b.programs(), delta, new Cancellation())
                .run(idle(b), source, false, true, Optional.empty());

        assertThat(b.dataDir.toFile().list())
                .contains("PG_VERSION")
                .doesNotContain(CoveredServerMarker.NAME, EarlierCopyMarker.NAME);
    }

    private static void aSourceOfAnotherClusterIsRefused(TestServer b, Optional<Upstream> source) {
        ClonePreparation preparation = new ClonePreparation(b.config(), Optional.of("1"));

        assertThatThrownBy(() -> preparation.prepare(source, ClonePurpose.REINITIALIZE))
                .hasMessageContaining("belongs to another cluster")
                .hasMessageContaining("the data directory stays");
    }

    /** Not a unit test, because those may run as root, for which every directory is writable. */
    @Test
    void aReadOnlySnapshotDirectoryStaysWhenTheDataIsRemoved() throws IOException {
        Path dataDir = base.resolve("data");
        Path snapshots = dataDir.resolve(".snapshot");
        Files.createDirectories(snapshots.resolve("hourly"));
        Files.createDirectories(dataDir.resolve(".writable"));
        Files.setPosixFilePermissions(snapshots, PosixFilePermissions.fromString("r-x------"));

        DataRemoval.remove(dataDir);

        assertThat(dataDir.toFile().list()).containsExactly(".snapshot");
    }

    private static MethodCopy method(TestServer server, String command) {
        return new MethodCopy(
                server.config(),
                server.programs(),
                ReplicaMethod.of(command, null, List::of),
                new Cancellation());
    }

    private void aCopyThatIsNotOnDiskLeavesTheOldData(TestServer b, Optional<Upstream> source)
            throws IOException {
        WorkPlace old = WorkPlace.of(b.dataDir);
        PostgresConfig.Files at = b.config().files();
        Map<String, String> failing =
                Map.of("initdb", script("initdb", "echo \"$1 failed\" >&2; exit 1"));
        PostgresConfig.Files files =
                new PostgresConfig.Files(
                        at.dataDir(),
                        at.configDir(),
                        at.binDir(),
                        failing,
                        at.configBaseName(),
                        at.customConf(),
                        at.pgpass());
        String command = script("cp", "cp -a " + b.dataDir + CopyLog.OLD + " " + b.dataDir);
        MethodCopy copy =
                new MethodCopy(
                        b.config(),
                        new PgPrograms(() -> files),
                        ReplicaMethod.of(command, null, List::of),
                        new Cancellation());

        assertThatThrownBy(() -> copy.run(idle(b), source, true, true, Optional.empty()))
                .hasMessageContaining("--sync-only failed");

        assertThat(WorkPlace.of(b.dataDir)).isEqualTo(old);
        assertThat(UnfinishedMarker.isWhole(b.dataDir)).isTrue();
    }

    private void aWrongResultLeavesTheOldData(TestServer b, Optional<Upstream> source)
            throws IOException {
        Optional<String> cluster = WorkPlace.systemIdentifier(b.dataDir);
        Path global = b.dataDir.resolve("global");
        String foreign =
                script(
                        "foreign",
                        "mkdir -p " + global + "; echo 12345678 > " + global + "/pg_control");

        assertThatThrownBy(() -> method(b, "true").run(idle(b), source, true, true, cluster))
                .hasMessageContaining("no global/pg_control");
        assertThatThrownBy(() -> method(b, foreign).run(idle(b), source, true, true, cluster))
                .hasMessageContaining("another cluster");

        assertThat(WorkPlace.systemIdentifier(b.dataDir)).isEqualTo(cluster);
    }

    private static void theLastStandbyIsOverwrittenOnlyOnRequest(
            TestServer b, Optional<Upstream> source) {
        b.replicaMethod("false", new TreeMap<>(Map.of("keep_data", true)));
        b.replicaMethod("true", new TreeMap<>(Map.of("keep_data", true)));
        b.replicaMethods(List.of("false", "true"));
        Clone clone = b.cloning();

        assertThat(clone.prepare(source, source, ClonePurpose.REPLACE_LAST_STANDBY).toString())
                .contains("would overwrite");
        clone.prepare(source, source, ClonePurpose.REINITIALIZE_LAST_STANDBY);
        assertThat(clone.run(source, false, new Cancellation()).toString())
                .contains("would overwrite");
        clone.prepare(source, source, ClonePurpose.REINITIALIZE);
        assertThat(clone.run(source, false, new Cancellation()).toString())
                .contains("cloned by true");
    }

    private void pendingWalIsArchivedFirst(TestServer b, Optional<Upstream> source)
            throws Exception {
        Path archive = base.resolve("archive");
        String segment = "0000000100000000000000AA";
        Files.writeString(b.dataDir.resolve("pg_wal/" + segment), "only here");
        Files.createFile(b.dataDir.resolve("pg_wal/archive_status/" + segment + ".ready"));
        b.append(
                "archive_mode = on\narchive_command = 'cp %p "
                        + archive
                        + "/%f'\nrestore_command = 'false'\n");
        b.replicaMethods(List.of("basebackup"));

        assertThat(b.cloning().run(source, false, new Cancellation()).toString())
                .contains("the archive doesn't accept WAL");
        Files.createDirectory(archive);
        assertThat(b.cloning().run(source, false, new Cancellation()).done()).isTrue();

        assertThat(archive.resolve(segment)).hasContent("only here");
    }

    @Test
    void whenAllFailEachReasonIsTold() throws Exception {
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            b.replicaMethod(
                    "one",
                    new TreeMap<>(Map.of("command", script("one", "echo no backup >&2; exit 1"))));
            b.replicaMethod("two", new TreeMap<>(Map.of("command", "/no/such/program")));
            b.replicaMethods(List.of("one", "two"));

            OperationResult result =
                    b.cloning().run(Optional.of(a.asUpstream()), false, new Cancellation());

            assertThat(result).isInstanceOf(OperationResult.Failed.class);
            assertThat(result.toString())
                    .contains("one exit code 1: no backup")
                    .contains("two could not be started")
                    .contains("/no/such/program");
            assertThat(UnfinishedMarker.read(b.dataDir)).isEmpty();
        }
    }

    @Test
    void keepDataLeavesTheDirectoryToTheMethod() throws Exception {
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            Files.createDirectories(b.dataDir);
            Files.writeString(b.dataDir.resolve("kept"), "");
            b.replicaMethod(
                    "delta",
                    new TreeMap<>(Map.of("command", script("delta", "exit 1"), "keep_data", true)));
            b.replicaMethods(List.of("delta"));

            OperationResult result =
                    b.cloning().run(Optional.of(a.asUpstream()), false, new Cancellation());

            assertThat(result).isInstanceOf(OperationResult.Failed.class);
            assertThat(b.dataDir.resolve("kept")).exists();
            // half a delta restore may lie there: never to be started
            assertThat(UnfinishedMarker.read(b.dataDir)).isPresent();
        }
    }

    @Test
    void aHangingMethodEndsWithItsChildrenWhenCancelled() throws Exception {
        Path alive = base.resolve("alive");
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            b.replicaMethod(
                    "hang",
                    new TreeMap<>(
                            Map.of(
                                    "command",
                                    script(
                                            "hang",
                                            "setsid sh -c 'echo $$ > "
                                                    + alive
                                                    + ".tmp; mv "
                                                    + alive
                                                    + ".tmp "
                                                    + alive
                                                    + "; exec sleep 600' & wait"))));
            b.replicaMethods(List.of("hang", "basebackup"));
            Cancellation cancellation = new Cancellation();
            Thread canceller =
                    Thread.ofVirtual()
                            .start(() -> {
                                while (!Files.exists(alive)) {
                                    Thread.onSpinWait();
                                }
                                cancellation.cancel();
                            });

            OperationResult result =
                    b.cloning().run(Optional.of(a.asUpstream()), false, cancellation);
            canceller.join();

            assertThat(result).isInstanceOf(OperationResult.Cancelled.class);
            long child = Long.parseLong(Files.readString(alive).strip());
            assertThat(ProcessHandle.of(child).filter(ProcessHandle::isAlive)).isEmpty();
        }
    }

    @Test
    void withoutASourceOnlyMethodsThatNeedNoneAreTried() throws Exception {
        Path args = base.resolve("args");
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            b.replicaMethod("needy", new TreeMap<>(Map.of("command", "/no/such/program")));
            b.replicaMethod(
                    "restore",
                    new TreeMap<>(
                            Map.of(
                                    "command",
                                    script(
                                            "restore",
                                            "echo \"$@\" > "
                                                    + args
                                                    + "; cp -a "
                                                    + a.dataDir
                                                    + " "
                                                    + b.dataDir),
                                    "no_leader",
                                    true)));
            b.replicaMethods(List.of("needy", "basebackup", "restore"));
            a.stop("fast");

            OperationResult result = b.cloning().run(Optional.empty(), false, new Cancellation());

            assertThat(result).hasToString("Done[detail=cloned by restore]");
            assertThat(args).content().endsWith("--connstring=\n");
            assertThat(b.dataDir.resolve("standby.signal")).exists();
        }
    }

    @Test
    void programsOfACopyWhoseAgentWasKilledAreEndedFirst() throws Exception {
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            ProcessBuilder builder = new ProcessBuilder("sleep", "597");
            builder.environment()
                    .put(MarkedProcesses.OF_COPY.variable(), b.dataDir.toAbsolutePath().toString());
            Process stray = builder.start();
            Process other = new ProcessBuilder("sleep", "596").start();
            try {
                OperationResult result =
                        b.cloning().run(Optional.of(a.asUpstream()), false, new Cancellation());

                assertThat(result).isInstanceOf(OperationResult.Done.class);
                assertThat(stray.isAlive()).isFalse();
                assertThat(other.isAlive()).isTrue();
            } finally {
                stray.destroyForcibly();
                other.destroyForcibly();
            }
        }
    }

    @Test
    void theSlotIsReservedBeforeTheCopyAndRoomIsLookedFor() throws Exception {
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            Upstream source = a.asUpstream();
            Upstream follows =
                    new Upstream(
                            source.member(),
                            source.host(),
                            source.port(),
                            source.database(),
                            Optional.of("10_0_0_1"));
            Clone clone = b.cloning();

            assertThat(clone.prepare(Optional.of(source), Optional.of(follows), ClonePurpose.FILL))
                    .isInstanceOf(OperationResult.Done.class);
            assertThat(clone.prepare(Optional.of(source), Optional.of(follows), ClonePurpose.FILL))
                    .isInstanceOf(OperationResult.Done.class);

            assertThat(
                            a.ask(
                                    "SELECT restart_lsn IS NOT NULL FROM pg_replication_slots WHERE"
                                            + " slot_name = '10_0_0_1'"))
                    .isEqualTo("t");
        }
    }
}
