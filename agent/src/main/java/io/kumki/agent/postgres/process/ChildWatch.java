package io.kumki.agent.postgres.process;

import io.kumki.agent.linux.ProcessExit;
import io.kumki.agent.linux.SystemCallException;
import io.kumki.common.background.Background;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the end of one process of the server. A primary's checkpointer ends when any backend
 * crashes, and a standby's WAL receiver ends with its stream. The postmaster outlives both, so
 * {@link ServerWatch} shows neither. Thread-safe.
 */
public final class ChildWatch {
    private static final Logger LOG = LoggerFactory.getLogger(ChildWatch.class);

    private final AtomicLong watched = new AtomicLong();
    private volatile Runnable listener = () -> {};

    public void listen(Runnable toBeTold) {
        listener = toBeTold;
    }

    /**
     * @param pid 0 for none
     */
    public void follow(long pid) {
        if (pid != 0 && watched.getAndSet(pid) != pid) {
            Background.platform("child-watch")
                    .run(() -> await(pid))
                    .onFailure(failure ->
                            LOG.atDebug()
                                    .addKeyValue("error", failure.toString())
                                    .log(
                                            "can't watch a process of the server; the next loop iteration will notice its end"));
        }
    }

    private void await(long pid) throws SystemCallException, InterruptedException {
        try (ProcessExit exit = ProcessExit.of(pid)) {
            exit.await();
        } catch (SystemCallException e) {
            // the process may have ended before this thread began
            if (e.errno() != SystemCallException.ESRCH) {
                throw e;
            }
        }
        listener.run();
    }
}
