package io.kumki.health;

import io.kumki.health.Finding.Check;
import io.kumki.health.Finding.Severity;
import io.kumki.health.Question.Answer;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The result of all checks. The answers follow from the findings, so they can't contradict them.
 *
 * @param findings worst first
 * @param atBest the reply to each question that no finding affects
 * @param restorableUntil about the latest time that a restore could reach
 * @param transactions of the primary; with Citus, the worst of all groups
 */
public record Verdict(
        Instant time,
        List<Finding> findings,
        Map<Question, Reply> atBest,
        Optional<Instant> restorableUntil,
        Optional<TransactionAges> transactions) {

    /**
     * An answer with its reason.
     *
     * @param evidenceAge of a yes, the age of the oldest test on which it rests
     */
    public record Reply(Answer answer, String reason, Optional<Duration> evidenceAge) {
        public Reply(Answer answer, String reason) {
            this(answer, reason, Optional.empty());
        }
    }

    /** The verdict in one word, named as in JSON and metrics. */
    public enum Status {
        critical,
        changing,
        warning,
        unknown,
        healthy
    }

    public Verdict {
        findings =
                findings.stream()
                        .sorted(
                                Comparator.comparing(Finding::severity)
                                        .thenComparing(Finding::check))
                        .toList();
        atBest = Collections.unmodifiableMap(new TreeMap<>(atBest));
    }

    public static Verdict of(Evidence evidence) {
        List<Finding> findings = Checks.of(evidence);
        boolean restorable =
                findings.stream()
                        .noneMatch(one -> one.effects().get(Question.restore) == Answer.no);
        return new Verdict(
                evidence.now(),
                findings,
                BestReplies.of(evidence),
                BackupChecks.restorableUntil(evidence).filter(_ -> restorable),
                evidence.leader()
                        .flatMap(leader -> evidence.factsOf(leader).own())
                        .flatMap(OwnEvidence::transactions));
    }

    /** When etcd can't be read, so that not even the members are known. */
    public static Verdict withoutEtcd(Instant time, String error) {
        return only(
                time,
                Check.etcd
                        .critical(
                                error,
                                "Fix this first: nothing else could be checked. After a loss of machines, see docs/trouble/emergencies.md.")
                        .openly("this member can't read etcd, so nothing else could be checked"));
    }

    /** When this finding prevents all other checks. */
    public static Verdict only(Instant time, Finding finding) {
        return new Verdict(time, List.of(finding), Map.of(), Optional.empty(), Optional.empty());
    }

    /** For a Citus cluster, which is as healthy as its worst group. */
    public static Verdict ofGroups(SortedMap<Integer, Verdict> groups) {
        Set<Finding> findings = new LinkedHashSet<>();
        Map<Question, Reply> replies = new TreeMap<>();
        groups.forEach((number, group) ->
                group.findings.forEach(one ->
                        findings.add(
                                one.concernsAllGroups() ? one : one.about("group " + number))));
        for (Question question : Question.values()) {
            groups.entrySet().stream()
                    .map(group ->
                            new Reply(
                                    group.getValue().atBest(question).answer(),
                                    "group "
                                            + group.getKey()
                                            + ": "
                                            + group.getValue().atBest(question).reason()))
                    .reduce((one, other) ->
                            new Reply(
                                    Collections.min(List.of(one.answer(), other.answer())),
                                    one.reason() + "; " + other.reason()))
                    .ifPresent(reply -> replies.put(question, reply));
        }
        if (groups.values().stream().noneMatch(Verdict::hasSites)) {
            replies.put(Question.site_loss, SiteChecks.NO_SITES);
        }
        return new Verdict(
                groups.firstEntry().getValue().time,
                List.copyOf(findings),
                replies,
                Optional.empty(),
                groups.values().stream()
                        .flatMap(group -> group.transactions.stream())
                        .reduce(TransactionAges::worst));
    }

    public Verdict with(List<Finding> more) {
        return new Verdict(
                time,
                Stream.concat(findings.stream(), more.stream()).toList(),
                atBest,
                restorableUntil,
                transactions);
    }

    /**
     * Leaves out these checks' findings. A question that they would have affected becomes unknown.
     */
    public Verdict without(Collection<Check> skipped) {
        Map<Question, Reply> replies = new TreeMap<>(atBest);
        findings.stream()
                .filter(one -> skipped.contains(one.check()))
                .forEach(one ->
                        Stream.of(Question.values())
                                .filter(question -> effect(one, question).isPresent())
                                .forEach(question ->
                                        replies.put(
                                                question,
                                                new Reply(
                                                        Answer.unknown,
                                                        "the check "
                                                                + one.check()
                                                                + " was skipped"))));
        return new Verdict(
                time,
                findings.stream().filter(one -> !skipped.contains(one.check())).toList(),
                replies,
                restorableUntil,
                transactions);
    }

    /** As a reader without a password may see it. */
    public Verdict toOpen() {
        return new Verdict(
                time,
                findings.stream().map(Finding::toOpen).toList(),
                atBest,
                restorableUntil,
                transactions);
    }

    public Reply reply(Question question) {
        Reply best = atBest(question);
        // a Citus worker may have sites that the coordinator's group lacks
        if (best.answer() == Answer.off && question != Question.site_loss) {
            return best;
        }
        Stream<Reply> found =
                findings.stream()
                        .sorted(Comparator.comparing(one -> !one.effects().containsKey(question)))
                        .flatMap(one ->
                                effect(one, question)
                                        .map(answer -> new Reply(answer, one.problem()))
                                        .stream());
        return Stream.concat(found, Stream.of(best))
                .min(Comparator.comparing(Reply::answer))
                .orElseThrow();
    }

    /** The questions to show to a person. A cluster without sites has three. */
    public List<Question> questions() {
        return List.of(hasSites() ? Question.values() : Question.general());
    }

    private boolean hasSites() {
        return !atBest.getOrDefault(Question.site_loss, SiteChecks.NO_SITES)
                .equals(SiteChecks.NO_SITES);
    }

    /** A question that doesn't apply inherits nothing from another one. */
    private Optional<Answer> effect(Finding finding, Question question) {
        return atBest(question).answer() == Answer.off
                ? Optional.ofNullable(finding.effects().get(question))
                : finding.effectOn(question);
    }

    private Reply atBest(Question question) {
        return atBest.getOrDefault(question, new Reply(Answer.unknown, "it couldn't be checked"));
    }

    public Status status() {
        if (count(Severity.CRITICAL) > 0) {
            return Status.critical;
        }
        if (findings.stream().anyMatch(one -> one.effects().containsValue(Answer.changing))) {
            return Status.changing;
        }
        if (count(Severity.WARNING) > 0) {
            return Status.warning;
        }
        return count(Severity.UNKNOWN) > 0 ? Status.unknown : Status.healthy;
    }

    public long count(Severity severity) {
        return findings.stream().filter(one -> one.severity() == severity).count();
    }
}
