package io.kumki.agent.postgres.programs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.ProgramRun.Ending;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

class ProgramsTest {

    private static final Map<String, String> MACHINE =
            Map.of(
                    "LC_ALL", "de_DE.UTF-8",
                    "PGSSLMODE", "verify-full",
                    "PGSERVICE", "reporting",
                    "PGHOSTADDR", "127.0.0.2",
                    "PGTARGETSESSIONATTRS", "read-write",
                    "PGOPTIONS", "-c role=app",
                    "PGTZ", "IST",
                    "PGDATESTYLE", "German",
                    "PGCLIENTENCODING", "LATIN1");

    private static final Path NOWHERE = Path.of("/no/such/directory");

    private static final PgPrograms PROGRAMS =
            new PgPrograms(() ->
                    new PostgresConfig.Files(
                            NOWHERE,
                            NOWHERE,
                            Optional.empty(),
                            Map.of(),
                            "postgresql",
                            Optional.empty(),
                            NOWHERE));

    private static ProgramCall shell(String script) {
        return ProgramCall.of(List.of("/bin/sh", "-c", script));
    }

    /** The JVM needs one of UTF-8, but initdb takes the cluster's locale from there. */
    @Test
    void aProgramGetsTheLocaleThatTheAgentWasStartedWith() {
        Map<String, String> environment = new TreeMap<>(Map.of("LC_ALL", "C.UTF-8"));
        Programs.restoreLocale(environment, null);
        assertThat(environment).containsEntry("LC_ALL", "C.UTF-8");
        Programs.restoreLocale(environment, "de_DE");
        assertThat(environment).containsEntry("LC_ALL", "de_DE");
        Programs.restoreLocale(environment, "");
        assertThat(environment).isEmpty();
    }

    @Test
    void postgresProgramsGetNeitherTheLanguageNorTheClientSettings() {
        Map<String, String> environment = new TreeMap<>(MACHINE);

        Programs.prepare(environment, PROGRAMS.call("pg_dump").with("PGOPTIONS", "-c jit=off"));

        assertThat(environment)
                .isEqualTo(
                        Map.of(
                                "LANG", "C",
                                "LC_ALL", "C",
                                "PGSSLMODE", "verify-full",
                                "PGOPTIONS", "-c jit=off"));
    }

    @Test
    void initdbAndUsersScriptsGetTheMachinesSettings() {
        for (ProgramCall call : List.of(PROGRAMS.callInOwnLocale("initdb"), shell("true"))) {
            Map<String, String> environment = new TreeMap<>(MACHINE);

            Programs.prepare(environment, call);

            assertThat(environment).isEqualTo(MACHINE);
        }
    }

    @Test
    void aHiddenVariableDoesNotReachTheProgram() {
        ProgramCall call = ProgramCall.of(List.of("printenv", "PATH"));

        assertThat(Programs.run(call).stdout()).isNotEmpty();
        assertThat(Programs.run(call.without(List.of("PATH"))))
                .isEqualTo(new ProgramRun(Ending.EXITED, 1, "", ""));
    }

    @Test
    void capturesBothOutputsAndTheExitCode() {
        ProgramRun run = Programs.run(shell("echo out; echo err >&2; exit 3"));

        assertThat(run).isEqualTo(new ProgramRun(Ending.EXITED, 3, "out\n", "err\n"));
        assertThat(run.summary()).isEqualTo("exit code 3: err");
    }

    @Test
    void keepsOnlyTheLastPartOfLongOutput() {
        ProgramRun run = Programs.run(shell("seq 1 40000"));

        assertThat(run.stdout()).hasSize(CapturedOutput.LIMIT).endsWith("39999\n40000\n");
    }

    @Test
    void endsAProgramWhoseTimeIsOver() {
        ProgramRun run = Programs.run(shell("exec sleep 600").within(Duration.ofMillis(100)));

        assertThat(run.ending()).isEqualTo(Ending.TIMED_OUT);
    }

    @Test
    void aLimitOnIdleTimeEndsOnlyAProgramThatDoesNothing() {
        Duration limit = Duration.ofMillis(500);
        Cancellation busy = new Cancellation();

        ProgramRun works =
                Programs.run(
                        ProgramCall.of(List.of("bash", "-c", "until ((SECONDS > 2)); do :; done"))
                                .idleAtMost(limit)
                                .cancelledBy(busy));
        ProgramRun sleeps = Programs.run(shell("exec sleep 600").idleAtMost(limit));

        assertThat(works.succeeded()).isTrue();
        assertThat(busy.progress()).isPositive();
        assertThat(sleeps.ending()).isEqualTo(Ending.TIMED_OUT);
    }

    @Test
    void endsACancelledProgramWithItsChildren() throws InterruptedException {
        Cancellation cancellation = new Cancellation();
        Thread canceller =
                Thread.ofVirtual()
                        .start(() -> {
                            while (ProcessHandle.current().descendants().count() < 2) {
                                Thread.onSpinWait();
                            }
                            cancellation.cancel();
                        });
        ProgramRun run = Programs.run(shell("sleep 600; true").cancelledBy(cancellation));
        canceller.join();

        assertThat(run.ending()).isEqualTo(Ending.CANCELLED);
    }

    @Test
    void leavesNoChildOfACancelledScriptBehind() throws InterruptedException {
        Cancellation cancellation = new Cancellation();
        Set<ProcessHandle> family = ConcurrentHashMap.newKeySet();
        Thread canceller =
                Thread.ofVirtual()
                        .start(() -> {
                            while (family.size() < 3) {
                                ProcessHandle.current().descendants().forEach(family::add);
                                Thread.onSpinWait();
                            }
                            cancellation.cancel();
                        });
        Programs.run(shell("(sleep 598) & sleep 599; true").cancelledBy(cancellation));
        canceller.join();

        assertThat(family).noneMatch(ProcessHandle::isAlive);
    }

    @Test
    void aCancellationKeepsNothingOfAProgramThatHasEnded() {
        Cancellation cancellation = new Cancellation();

        Programs.run(shell("true").cancelledBy(cancellation));

        assertThat(cancellation).extracting("hooks").isEqualTo(List.of());
    }

    @Test
    void saysWhyAProgramCannotBeStarted() {
        ProgramRun run = Programs.run(ProgramCall.of(List.of("/no/such/program")));

        assertThat(run.ending()).isEqualTo(Ending.NOT_STARTED);
        assertThat(run.summary()).contains("/no/such/program");
    }

    @Test
    void doesNotWaitForADescendantThatKeepsTheOutputOpen() {
        ProgramRun run = Programs.run(shell("sleep 20 & echo started"));

        assertThat(run.succeeded()).isTrue();
        assertThat(run.stdout()).isEqualTo("started\n");
    }
}
