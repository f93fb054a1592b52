package io.kumki.agent.postgres.health;

import java.nio.file.Path;
import java.util.regex.Pattern;

/** What the kernel reports of a process in {@code /proc/PID/status}. */
final class ProcessStatus {

    /** SIGHUP is the lowest bit of these masks. */
    private static final Pattern RELOAD_PENDING =
            Pattern.compile("(?m)^(SigPnd|ShdPnd):\\s+\\p{XDigit}*[13579bdf]$");

    private ProcessStatus() {}

    /**
     * Whether it sleeps, and has handled every SIGHUP. A process in a frozen control group counts
     * as sleeping too, but its signal stays pending.
     */
    static boolean sleeps(long pid) {
        String status = read(pid);
        return status.contains("\nState:\tS") && !RELOAD_PENDING.matcher(status).find();
    }

    /** A text that changes whenever the process has run and gone to sleep again. */
    static String wakeUps(long pid) {
        return read(pid)
                .lines()
                .filter(line -> line.startsWith("voluntary_ctxt_switches"))
                .findFirst()
                .orElse("");
    }

    private static String read(long pid) {
        return KernelFile.read(Path.of("/proc/" + pid + "/status"));
    }
}
