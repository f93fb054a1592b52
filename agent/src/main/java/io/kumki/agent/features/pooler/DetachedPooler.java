package io.kumki.agent.features.pooler;

import io.kumki.agent.linux.SystemCalls;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.time.Deadline;
import io.kumki.common.files.ForeignText;
import io.kumki.config.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A PgBouncer beside the agent, and its timer ({@code guard/pooler-timer.c}). Both are detached,
 * and the next agent adopts them. Calls block.
 */
final class DetachedPooler implements PoolerProcess {

    private static final Logger LOG = LoggerFactory.getLogger(DetachedPooler.class);

    /** Unlike the commands PAUSE and RESUME, these signals don't wait and may be repeated. */
    private static final int SIGUSR1 = 10;

    private static final int SIGUSR2 = 12;
    private static final int SIGKILL = 9;
    private static final Duration START_LIMIT = Duration.ofSeconds(5);
    private static final Duration STEP = Duration.ofMillis(5);

    private final Path directory;
    private final Optional<Path> timerProgram;
    private final Runnable onExit;
    private Optional<ProcessIdentity> pooler = Optional.empty();
    private Optional<ProcessIdentity> timer = Optional.empty();

    DetachedPooler(Path directory, Optional<Path> timerProgram, Runnable onExit) {
        this.directory = directory;
        this.timerProgram = timerProgram;
        this.onExit = onExit;
    }

    @Override
    public Path ini() {
        return directory.resolve("pgbouncer.ini");
    }

    @Override
    public boolean runs() throws IOException {
        if (pooler.filter(ProcessIdentity::alive).isEmpty()) {
            if (pooler.isPresent()) {
                LOG.atWarn()
                        .addKeyValue("log", log())
                        .log(
                                "PgBouncer has ended, so its clients must reconnect; starting it again");
            }
            watch(find("pgbouncer.pid", List.of(ini().toString())));
        }
        return pooler.isPresent();
    }

    @Override
    public void start(String program, HostPort listen) throws IOException, InterruptedException {
        // PgBouncer 1.18 would only warn, and run without the port
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(
                    listen.host().equals("*")
                            ? new InetSocketAddress(listen.port())
                            : new InetSocketAddress(listen.host(), listen.port()));
        } catch (IOException e) {
            throw new IOException(
                    "can't listen on %s (%s). If Debian's own service has the port, run \"systemctl disable --now pgbouncer\". Otherwise choose another address"
                            .formatted(listen, e.getMessage()),
                    e);
        }
        watch(Optional.of(launch(program, List.of(ini().toString()), "pgbouncer.pid")));
        LOG.atInfo()
                .addKeyValue("listen", listen)
                .addKeyValue("log", log())
                .log("started PgBouncer");
    }

    /**
     * PgBouncer has no state to save, and the meaning of the other signals depends on its version.
     */
    @Override
    public void stop() throws IOException, InterruptedException {
        if (runs()) {
            signal(SIGKILL);
            pooler.orElseThrow().endsWithin(START_LIMIT);
            watch(Optional.empty());
        }
    }

    @Override
    public void setTimer(long resumeNanos, long endNanos) throws IOException, InterruptedException {
        writeDeadlines(resumeNanos, endNanos);
        if (timer.filter(ProcessIdentity::alive).isPresent()) {
            return;
        }
        ProcessIdentity watched = pooler.orElseThrow();
        List<String> arguments =
                List.of(
                        "--pooler",
                        directory.toString(),
                        String.valueOf(watched.pid()),
                        String.valueOf(watched.startTicks()));
        timer = find("timer.pid", arguments);
        if (timer.isEmpty()) {
            Path program =
                    timerProgram.orElseThrow(() ->
                            new IOException(
                                    "clients can't be held without kumki-lease-guard; start the agent with bin/kumki"));
            timer = Optional.of(launch(program.toString(), arguments, "timer.pid"));
        }
    }

    @Override
    public void pause() throws IOException {
        signal(SIGUSR1);
    }

    @Override
    public void resume() throws IOException {
        signal(SIGUSR2);
    }

    private void signal(int number) throws IOException {
        SystemCalls.kill(
                pooler.filter(ProcessIdentity::alive)
                        .orElseThrow(() -> new IOException("PgBouncer has ended"))
                        .pid(),
                number);
    }

    private void watch(Optional<ProcessIdentity> process) {
        pooler = process;
        timer = Optional.empty();
        process.flatMap(found -> ProcessHandle.of(found.pid()))
                .ifPresent(handle -> {
                    var _ = handle.onExit().thenRun(onExit);
                });
    }

    /** PgBouncer and its timer write their PID files when they are ready. */
    private ProcessIdentity launch(String program, List<String> arguments, String pidFile)
            throws IOException, InterruptedException {
        Files.deleteIfExists(directory.resolve(pidFile));
        Process process =
                Programs.builder(ProgramCall.of(List.of("setsid", program)).plus(arguments))
                        .redirectInput(Path.of("/dev/null").toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
                        .start();
        for (Deadline limit = Deadline.in(START_LIMIT);
                process.isAlive() && !limit.passed();
                limit.pause(STEP)) {
            Optional<ProcessIdentity> ready = find(pidFile, arguments);
            if (ready.isPresent()) {
                return ready.get();
            }
        }
        process.destroyForcibly();
        throw new IOException(program + " didn't start; see " + log());
    }

    /** The process that the file names, if it has these arguments. */
    private Optional<ProcessIdentity> find(String pidFile, List<String> arguments)
            throws IOException {
        try {
            String pid = Files.readString(directory.resolve(pidFile)).strip();
            Optional<ProcessIdentity> named =
                    pid.matches("\\d{1,9}")
                            ? ProcessIdentity.of(Long.parseLong(pid))
                            : Optional.empty();
            boolean ours =
                    named.isPresent()
                            && ForeignText.read(Path.of("/proc", pid, "cmdline"))
                                    .endsWith(String.join("\0", arguments) + "\0");
            return named.filter(_ -> ours);
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    private Path log() {
        return directory.resolve(PoolerLog.NAME);
    }

    @Override
    public void outliveAgent() {
        // it is detached from its start
    }
}
