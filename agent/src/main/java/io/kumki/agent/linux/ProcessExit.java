package io.kumki.agent.linux;

/** The exit of a process that needn't be a child of this one, see pidfd_open(2). */
public final class ProcessExit implements AutoCloseable {

    /** A native call can't be interrupted, so the thread's flag is checked this often. */
    private static final int STEP_MILLIS = 30_000;

    private final int descriptor;

    private ProcessExit(int descriptor) {
        this.descriptor = descriptor;
    }

    /**
     * Refers to the process that has this ID now, even if the ID is reused later.
     *
     * @throws SystemCallException if there is no such process, Linux is older than 5.3, or a
     *     seccomp filter refuses the call
     */
    public static ProcessExit of(long pid) throws SystemCallException {
        return new ProcessExit(SystemCalls.pidfdOpen(pid));
    }

    /** Blocks until the process has ended. A zombie counts as ended. */
    public void await() throws SystemCallException, InterruptedException {
        do {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        } while (!SystemCalls.awaitReadable(descriptor, STEP_MILLIS));
    }

    @Override
    public void close() throws SystemCallException {
        SystemCalls.close(descriptor);
    }
}
