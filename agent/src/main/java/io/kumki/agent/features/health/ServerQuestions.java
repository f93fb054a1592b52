package io.kumki.agent.features.health;

import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.health.Finding;
import io.kumki.health.Question;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Runs the checks of one server, so that one that fails spares the others. One thread only. */
final class ServerQuestions {

    /** No check begins later, so that the reader gets the results of the earlier ones. */
    private static final Duration LIMIT = Duration.ofSeconds(5);

    /** Queries on the server. */
    @FunctionalInterface
    interface Queries<T> {
        T run() throws SQLException, InterruptedException;
    }

    private final Deadline deadline = Deadline.in(LIMIT);
    private final List<Finding> findings = new ArrayList<>();

    /**
     * Empty after a failure, which becomes a finding.
     *
     * @param subject a plural, such as "its clients"
     * @param affected the questions that have no "yes" without this check
     */
    <T> Optional<T> ask(String subject, Queries<T> queries, Question... affected)
            throws InterruptedException {
        String failure = "the earlier checks took too long";
        try {
            if (!deadline.passed()) {
                return Optional.of(queries.run());
            }
        } catch (SQLException e) {
            failure = Sql.message(e);
        }
        String problem = subject + " weren't checked";
        findings.add(
                Finding.Check.sql
                        .unknown(problem + ": " + failure, "Read that server's log.")
                        .answers(Question.Answer.unknown, affected)
                        .openly(problem));
        return Optional.empty();
    }

    /** Like {@link #ask}, for a check whose result is its findings. */
    void check(String subject, Queries<List<Finding>> queries, Question... affected)
            throws InterruptedException {
        ask(subject, queries, affected).ifPresent(findings::addAll);
    }

    List<Finding> findings() {
        return List.copyOf(findings);
    }
}
