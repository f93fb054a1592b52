package io.kumki.agent.postgres.programs;

import io.kumki.agent.postgres.programs.ProgramRun.Ending;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs programs and scripts: bounded time, bounded captured output, cancellable, in an environment
 * without the agent's own variables. Calls block: use a virtual thread.
 *
 * <p>A program that must end is asked (SIGTERM), and after its grace time killed together with its
 * descendants.
 */
public final class Programs {

    private static final Logger LOG = LoggerFactory.getLogger(Programs.class);

    /** libpq prefers PGPASSWORD to the password file, so a standby would send the wrong one. */
    private static final Pattern PASSWORDS_AND_DATA =
            Pattern.compile(
                    "PGDATA|POSTGRES_PASSWORD.*|(PGPASSWORD|POSTGRES_PASS|REPLICATION_PASS|REPLICATOR_PGSQL_PASSWD)(_FILE)?");

    private Programs() {}

    /** Runs it to its end. An interrupt of the calling thread counts as cancelling. */
    public static ProgramRun run(ProgramCall call) {
        return run(call, Optional.empty());
    }

    /** Ends it as soon as its standard error has these words, which counts as a success. */
    public static ProgramRun runUntil(ProgramCall call, String words) {
        ProgramRun run = run(call, Optional.of(words));
        return run.ending() == Ending.EXITED && run.stderr().contains(words)
                ? new ProgramRun(Ending.EXITED, 0, run.stdout(), run.stderr())
                : run;
    }

    private static ProgramRun run(ProgramCall call, Optional<String> lastWords) {
        if (call.cancellation().cancelled()) {
            return new ProgramRun(Ending.CANCELLED, -1, "", "");
        }
        Process process;
        try {
            process = builder(call).start();
        } catch (IOException e) {
            return new ProgramRun(Ending.NOT_STARTED, -1, "", e.toString());
        }
        CapturedOutput stdout = CapturedOutput.of(process.getInputStream(), _ -> {});
        Family family = new Family(process);
        CapturedOutput stderr =
                CapturedOutput.of(
                        process.getErrorStream(),
                        output -> lastWords.filter(output::contains).ifPresent(_ -> family.ask()));
        closeStdin(process);
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        Runnable end =
                () -> {
                    cancelled.complete(null); // before SIGTERM can end it
                    family.ask();
                };
        try (Cancellation.Hook _ = call.cancellation().onCancel(end)) {
            Ending ending = await(family, call, cancelled);
            int exitCode = process.isAlive() ? -1 : process.exitValue();
            return new ProgramRun(ending, exitCode, stdout.text(), stderr.text());
        }
    }

    /** The builder for a call, with the environment already prepared. */
    public static ProcessBuilder builder(ProgramCall call) {
        ProcessBuilder builder = new ProcessBuilder(call.command());
        prepare(builder.environment(), call);
        call.workingDirectory().ifPresent(directory -> builder.directory(directory.toFile()));
        return builder;
    }

    /** Turns a copy of the agent's environment into that of the call. */
    static void prepare(Map<String, String> environment, ProgramCall call) {
        environment.keySet().removeIf(name -> belongsToAgent(name) || call.hidden().contains(name));
        restoreLocale(environment, System.getProperty("kumki.lc-all"));
        environment.putAll(call.environment());
    }

    /**
     * @param before {@code LC_ALL} as it was before {@code bin/kumki} changed it for the JVM alone,
     *     empty if it wasn't set; null if it wasn't changed
     */
    static void restoreLocale(Map<String, String> environment, @Nullable String before) {
        if (before != null && before.isEmpty()) {
            environment.remove("LC_ALL");
        } else if (before != null) {
            environment.put("LC_ALL", before);
        }
    }

    private static boolean belongsToAgent(String variable) {
        return variable.startsWith("PATRONI_")
                || variable.startsWith("KUMKI_")
                || variable.startsWith("KUBERNETES_")
                || PASSWORDS_AND_DATA.matcher(variable).matches()
                || variable.equals("NOTIFY_SOCKET")
                || variable.equals("WATCHDOG_USEC")
                || variable.equals("WATCHDOG_PID")
                || variable.equals("MALLOC_ARENA_MAX");
    }

    /** The program gets no input. It may have ended already: then its pipe is closed as well. */
    private static void closeStdin(Process process) {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("program closed its input itself");
        }
    }

    private static Ending await(
            Family family, ProgramCall call, CompletableFuture<Void> cancelled) {
        boolean interrupted = false;
        try {
            awaitWithinLimit(
                    CompletableFuture.anyOf(family.process.onExit(), cancelled),
                    family.process,
                    call);
            if (!cancelled.isDone()) {
                return Ending.EXITED;
            }
        } catch (InterruptedException e) {
            interrupted = true;
        } catch (TimeoutException e) {
            LOG.atWarn()
                    .addKeyValue("pid", family.process.pid())
                    .log("program timed out; terminating it");
        } catch (ExecutionException e) {
            throw new IllegalStateException("the end of a process never fails", e);
        }
        family.end(call.grace());
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return cancelled.isDone() || interrupted ? Ending.CANCELLED : Ending.TIMED_OUT;
    }

    private static void awaitWithinLimit(Future<?> end, Process process, ProgramCall call)
            throws InterruptedException, ExecutionException, TimeoutException {
        Optional<Duration> used = Optional.empty();
        while (true) {
            try {
                end.get(call.limit().time().toNanos(), TimeUnit.NANOSECONDS);
                return;
            } catch (TimeoutException e) {
                Optional<Duration> now = process.info().totalCpuDuration();
                if (!call.limit().idle() || now.equals(used)) {
                    throw e;
                }
                used = now;
                call.cancellation().progressed();
            }
        }
    }

    /**
     * A process and its descendants. They are listed before any is signalled, because the children
     * of an exited process can't be found. A leftover child would keep writing where the next
     * program works.
     */
    private static final class Family {
        private final Process process;
        private final Set<ProcessHandle> members = new LinkedHashSet<>();

        Family(Process process) {
            this.process = process;
        }

        /** SIGTERM to all; once. */
        synchronized void ask() {
            if (members.isEmpty()) {
                members.add(process.toHandle());
                members.addAll(process.descendants().toList());
                members.forEach(ProcessHandle::destroy);
            }
        }

        /** Sends SIGTERM, waits for the grace time, and kills the remaining processes. */
        synchronized void end(Duration grace) {
            ask();
            members.addAll(process.descendants().toList());
            boolean interrupted = Thread.interrupted();
            try {
                CompletableFuture.allOf(
                                members.stream()
                                        .map(ProcessHandle::onExit)
                                        .toArray(CompletableFuture[]::new))
                        .get(grace.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                interrupted = true;
            } catch (ExecutionException | TimeoutException e) {
                LOG.atWarn()
                        .addKeyValue("pid", process.pid())
                        .log("program doesn't end after SIGTERM; killing it");
            }
            members.forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
