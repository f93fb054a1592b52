package io.kumki.agent.features.procedure;

import io.kumki.common.background.Background;
import io.kumki.ha.procedure.JobResult;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Runs a job of a procedure on a thread of its own, and logs its result. */
public final class JobThread {
    private static final Logger LOG = LoggerFactory.getLogger(JobThread.class);

    /** A report goes into etcd. */
    private static final int LONGEST_ERROR = 4000;

    private JobThread() {}

    /** An exception of the work becomes a failed result. */
    public static void start(
            String procedure, Enum<?> job, Callable<JobResult> work, Consumer<JobResult> ended) {
        start(procedure, job, work, ended, () -> Level.WARN);
    }

    /** Starts a job whose failure may need an operator. */
    public static void start(
            String procedure,
            Enum<?> job,
            Callable<JobResult> work,
            Consumer<JobResult> ended,
            Supplier<Level> failureLevel) {
        String step = job.name().toLowerCase(Locale.ROOT);
        Background.platform(procedure)
                .call(() -> {
                    LOG.atInfo()
                            .addKeyValue("operation", step)
                            .log("a step of the {} begins", procedure);
                    return perform(work);
                })
                .otherwise(error ->
                        JobResult.failed("the step ended with an error of the JVM: " + error))
                .onSuccess(result -> {
                    LOG.atLevel(result.ok() ? Level.INFO : failureLevel.get())
                            .addKeyValue("operation", step)
                            .addKeyValue(
                                    result.ok() ? "outcome" : "error",
                                    result.text().replace("\n", "; "))
                            .log(
                                    "a step of the {} {}",
                                    procedure,
                                    result.ok() ? "is complete" : "failed");
                    ended.accept(result);
                });
    }

    private static JobResult perform(Callable<JobResult> work) {
        try {
            return work.call();
        } catch (Exception e) {
            // the messages of more specific exceptions are often only a path
            String error =
                    e.getClass() == IOException.class || e instanceof SQLException
                            ? String.valueOf(e.getMessage())
                            : e.toString();
            return JobResult.failed(error.substring(0, Math.min(error.length(), LONGEST_ERROR)));
        }
    }
}
