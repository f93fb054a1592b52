package io.kumki.health;

import io.kumki.health.Question.Answer;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Something that a check found.
 *
 * @param check a stable name for scripts and {@code --skip}
 * @param code a stable name of this very problem, where a script must tell it from others
 * @param openProblem what readers without a password see instead of {@code problem}
 * @param effects for each question that it affects, the best answer that remains possible
 */
public record Finding(
        Severity severity,
        Check check,
        Optional<String> code,
        String problem,
        String remedy,
        Optional<String> openProblem,
        Map<Question, Answer> effects) {

    /** The code of a finding about sites that depends neither on the group nor on its leader. */
    static final String SITE_LAYOUT = "site_layout";

    public Finding {
        effects = Collections.unmodifiableMap(new TreeMap<>(effects));
    }

    /** Worst first, with the exit codes of {@code doctor}. */
    public enum Severity {
        CRITICAL(2),
        WARNING(1),
        /** The check couldn't run. */
        UNKNOWN(1),
        NOTE(0);

        private final int exitCode;

        Severity(int exitCode) {
            this.exitCode = exitCode;
        }

        public int exitCode() {
            return exitCode;
        }

        /** As in JSON and metrics. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The subjects of the checks, named as on the command line. */
    public enum Check {
        leader,
        clients,
        transactions,
        members,
        standbys,
        sync,
        fencing,
        slots,
        lag,
        timelines,
        parameters,
        restarts,
        archiver,
        backups,
        dumps,
        pooler,
        citus,
        disk,
        checksums,
        etcd,
        sites,
        clocks,
        certificates,
        security,
        settings,
        maintenance,
        versions,
        sql;

        public Finding critical(String problem, String remedy) {
            return warning(problem, remedy).criticalIf(true);
        }

        public Finding warning(String problem, String remedy) {
            return finding(Severity.WARNING, problem, remedy).answers(Answer.at_risk, questions());
        }

        public Finding unknown(String problem, String remedy) {
            return finding(Severity.UNKNOWN, problem, remedy).answers(Answer.unknown, questions());
        }

        public Finding note(String problem, String remedy) {
            return finding(Severity.NOTE, problem, remedy);
        }

        private Finding finding(Severity severity, String problem, String remedy) {
            return new Finding(
                    severity, this, Optional.empty(), problem, remedy, Optional.empty(), Map.of());
        }

        /** The questions that every problem of this subject affects. */
        List<Question> questions() {
            return switch (this) {
                case leader, citus -> List.of(Question.write);
                case members, standbys, sync, fencing, lag, timelines, etcd ->
                        List.of(Question.failover);
                case archiver, backups -> List.of(Question.restore);
                case sites -> List.of(Question.site_loss);
                case clients,
                        transactions,
                        slots,
                        parameters,
                        restarts,
                        dumps,
                        pooler,
                        disk,
                        checksums,
                        clocks,
                        certificates,
                        security,
                        settings,
                        maintenance,
                        versions,
                        sql ->
                        List.of();
            };
        }
    }

    /** Whatever threatens a failover also threatens the loss of the leader's site. */
    Optional<Answer> effectOn(Question question) {
        return Optional.ofNullable(effects.get(question))
                .or(() ->
                        question == Question.site_loss
                                ? effectOn(Question.failover)
                                : Optional.empty());
    }

    /** Whether every Citus group reports the same. */
    boolean concernsAllGroups() {
        return check == Check.etcd || code.equals(Optional.of(SITE_LAYOUT));
    }

    public Finding criticalIf(boolean urgent) {
        return urgent
                ? new Finding(Severity.CRITICAL, check, code, problem, remedy, openProblem, effects)
                : this;
    }

    public Finding answers(Answer answer, Question... questions) {
        return answers(answer, List.of(questions));
    }

    private Finding answers(Answer answer, List<Question> questions) {
        Map<Question, Answer> all = new TreeMap<>(effects);
        questions.forEach(question -> all.put(question, answer));
        return new Finding(severity, check, code, problem, remedy, openProblem, all);
    }

    public Finding answersIf(boolean condition, Answer answer, Question... questions) {
        return condition ? answers(answer, questions) : this;
    }

    public Finding withCode(String name) {
        return withCodeIf(true, name);
    }

    Finding withCodeIf(boolean condition, String name) {
        return condition
                ? new Finding(
                        severity, check, Optional.of(name), problem, remedy, openProblem, effects)
                : this;
    }

    /** Marks problem and remedy as confidential, and gives the text for other readers. */
    public Finding openly(String text) {
        return new Finding(severity, check, code, problem, remedy, Optional.of(text), effects);
    }

    /** As a reader without a password may see it. */
    public Finding toOpen() {
        return openProblem
                .map(text ->
                        new Finding(
                                severity,
                                check,
                                code,
                                text,
                                "kumkictl doctor shows the details.",
                                Optional.empty(),
                                effects))
                .orElse(this);
    }

    /** Puts members or a group in front of the problem. */
    Finding about(String subject) {
        return new Finding(
                severity,
                check,
                code,
                subject + ": " + problem,
                remedy,
                openProblem.map(text -> subject + ": " + text),
                effects);
    }
}
