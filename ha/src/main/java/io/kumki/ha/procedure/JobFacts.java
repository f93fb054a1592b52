package io.kumki.ha.procedure;

import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * This agent's work beside the loop for one kind of procedure.
 *
 * @param running the task whose effects the loop's observation may not show yet
 * @param ended the last result of each job. A restarted agent has none
 * @param stepSinceNanos when this agent first saw the run's current phase and step
 * @param progressNanos when that step began, a member last reported on it, or the task last made
 *     progress
 */
public record JobFacts<J>(
        Optional<Task<J>> running, Map<J, Ended> ended, long stepSinceNanos, long progressNanos) {
    public JobFacts {
        ended = Map.copyOf(ended);
    }

    /** A job for the run with that number. */
    public record Task<J>(J job, long number) {}

    /** A task's result, and its time on the loop's clock. */
    public record Ended(long number, JobResult result, long nanos) {}

    public Optional<JobResult> result(J job, long number) {
        return Optional.ofNullable(ended.get(job))
                .filter(last -> last.number == number)
                .map(Ended::result);
    }

    public boolean stepTook(Situation s, Duration limit) {
        return s.since(stepSinceNanos).compareTo(limit) > 0;
    }

    public boolean runs(J job) {
        return running.filter(task -> task.job.equals(job)).isPresent();
    }
}
