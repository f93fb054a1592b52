package io.kumki.agent.postgres.process;

import io.kumki.agent.linux.SystemCallException;
import io.kumki.agent.linux.SystemCalls;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.files.ServerLogFile;
import io.kumki.agent.postgres.files.VolumeLock;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.settings.DataNeeds;
import io.kumki.agent.postgres.settings.ServerSetup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The postmaster as a process: found, started, signalled, killed. Thread-safe; calls block. */
public final class ServerProcess {

    /** What the server printed before its own logging began; rewritten at each start. */
    public static final String START_LOG = KumkiFile.START_LOG.text();

    private static final Logger LOG = LoggerFactory.getLogger(ServerProcess.class);

    private static final int LOG_TAIL = 1500;

    /**
     * Signals as PostgreSQL uses them. Their numbers are the same wherever JDK 25 runs on Linux.
     */
    public enum Signal {
        HUP(1),
        INT(2),
        QUIT(3),
        USR1(10),
        TERM(15),
        STOP(19);

        private final int number;

        Signal(int number) {
            this.number = number;
        }
    }

    private final ServerSetup installation;
    private final ServerHooks hooks;
    private final AtomicReference<Optional<ProcessIdentity>> known =
            new AtomicReference<>(Optional.empty());

    private volatile Optional<ProcessIdentity> lastSeen = Optional.empty();

    public ServerProcess(ServerSetup installation, ServerHooks hooks) {
        this.hooks = hooks;
        this.installation = installation;
    }

    /** The running postmaster. Costs two small reads while it is the one already known. */
    public Optional<ProcessIdentity> postmaster() {
        Optional<ProcessIdentity> before = known.get().filter(ProcessIdentity::alive);
        if (before.isPresent()) {
            lastSeen = before;
            return before;
        }
        Optional<ProcessIdentity> now =
                file().flatMap(file -> file.postmaster(installation.dataDir()));
        known.set(now);
        if (now.isPresent()) {
            lastSeen = now;
        }
        return now;
    }

    /** The last postmaster that this agent saw running. It may have ended since. */
    Optional<ProcessIdentity> lastSeen() {
        return lastSeen;
    }

    public Optional<PostmasterPid> file() {
        return PostmasterPid.read(installation.dataDir());
    }

    /** Whether the server itself says that it accepts connections. */
    boolean accepting() {
        return file().filter(PostmasterPid::accepting).isPresent() && postmaster().isPresent();
    }

    /**
     * Starts {@code postgres} detached, in its own session, so that it outlives the agent. Its
     * output goes to {@link #START_LOG} if the server has its own logging, else to the agent's
     * standard error, which suits container logs.
     *
     * @return the new process; it may have ended again at once
     * @throws IOException if it could not be started at all
     */
    ProcessIdentity launch(List<String> arguments, boolean ownLogging) throws IOException {
        Path log = installation.dataDir().resolve(START_LOG);
        // the shell's process ID becomes the postmaster's, which inherits the lock
        String script =
                "echo $$; log=$1; lock=$2; shift 2; exec </dev/null "
                        + (ownLogging ? ">\"$log\" 2>&1; " : ">&2; ")
                        + VolumeLock.SERVER_SCRIPT
                        + "exec \"$@\"";
        // setsid's first process ends at once and Java then closes its pipe: another shell waits
        String outer =
                "inner=$1; shift; pid=$(setsid --fork /bin/sh -c \"$inner\" sh \"$@\") && echo \"$pid\"";
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", outer, "sh", script));
        command.add(log.toString());
        command.add(VolumeLock.serverFile(installation.dataDir()).toString());
        if (!ownLogging) {
            command.addAll(hooks.logWrapper());
        }
        command.add(installation.programs().path("postgres"));
        command.addAll(arguments);
        command.addAll(
                DataNeeds.raised(installation.programs(), installation.dataDir(), arguments));
        ProgramCall call = ProgramCall.of(command);
        String arenas = System.getenv("PG_MALLOC_ARENA_MAX");
        if (arenas != null) {
            call = call.with("MALLOC_ARENA_MAX", arenas);
        }
        Optional<PostmasterPid> old = file();
        if (old.isPresent()
                && old.get().postmaster(installation.dataDir()).isEmpty()
                && old.get().pid() > 0) {
            // another process may have this ID by now, and PostgreSQL must not take it for a server
            call = call.with("PG_GRANDPARENT_PID", Long.toString(old.get().pid()));
        }
        Process starter =
                Programs.builder(call).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        starter.getOutputStream().close();
        String pid;
        try (var output = starter.inputReader(StandardCharsets.US_ASCII)) {
            pid = output.readLine();
        }
        if (pid == null || !pid.matches("\\d+")) {
            throw new IOException("setsid could not start the server; is util-linux installed?");
        }
        long number = Long.parseLong(pid);
        ProcessIdentity started =
                ProcessIdentity.of(number).orElse(new ProcessIdentity(number, -1));
        known.set(Optional.of(started));
        return started;
    }

    /** The end of what the server printed while starting, which may be in its collector's file. */
    String startOutput() {
        Path start = installation.dataDir().resolve(START_LOG);
        try {
            Path log = ServerLogFile.current(installation.dataDir()).orElse(start);
            // a server that ends before its collector starts leaves the file of an earlier run
            boolean collected =
                    Files.getLastModifiedTime(log).compareTo(Files.getLastModifiedTime(start)) >= 0;
            return ServerLogFile.tail(collected ? log : start, LOG_TAIL).strip();
        } catch (IOException e) {
            return "its log can't be read: " + e;
        }
    }

    /**
     * Signals the process if it still is the same one.
     *
     * @return false if it has ended or may not be signalled
     */
    public boolean signal(ProcessIdentity process, Signal signal) {
        if (!process.alive()) {
            return false;
        }
        try {
            SystemCalls.kill(process.pid(), signal.number);
            return true;
        } catch (SystemCallException e) {
            LOG.atWarn()
                    .addKeyValue("signal", signal)
                    .addKeyValue("error", e.getMessage())
                    .log("can't signal the server");
            return false;
        }
    }

    /** A reload ends the startup process's pause, and only the postmaster would log it. */
    public void wakeReplay() {
        postmaster().stream()
                .flatMap(server ->
                        StopProgress.children(server.pid(), title -> title.contains(": startup"))
                                .stream())
                .flatMap(pid -> ProcessIdentity.of(pid).stream())
                .forEach(startup -> signal(startup, Signal.HUP));
    }

    /**
     * Freezes the postmaster, so that it starts nothing new, and kills all descendants. The
     * postmaster comes last, because its end would release the commits that wait for a standby.
     */
    void kill(ProcessIdentity process) {
        if (!signal(process, Signal.STOP)) {
            return;
        }
        ProcessHandle.of(process.pid())
                .ifPresent(postmaster -> {
                    try (Stream<ProcessHandle> children = postmaster.descendants()) {
                        children.forEach(ProcessHandle::destroyForcibly);
                        postmaster.destroyForcibly();
                    }
                });
    }
}
