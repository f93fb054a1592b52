package io.kumki.health;

import io.kumki.dcs.cluster.Amounts;
import io.kumki.health.Question.Answer;
import io.kumki.health.Verdict.Reply;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What a cluster can do if no finding speaks against it. Without evidence for a yes, there is no
 * reply.
 */
final class BestReplies {

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss 'UTC'").withZone(ZoneOffset.UTC);

    private BestReplies() {}

    static Map<Question, Reply> of(Evidence evidence) {
        Map<Question, Reply> replies = new TreeMap<>();
        write(evidence).ifPresent(reply -> replies.put(Question.write, reply));
        failover(evidence).ifPresent(reply -> replies.put(Question.failover, reply));
        restore(evidence).ifPresent(reply -> replies.put(Question.restore, reply));
        replies.put(Question.site_loss, siteLoss(evidence));
        Proofs proofs = evidence.proofs();
        replies.replaceAll((question, reply) ->
                reply.answer() == Answer.yes ? withAge(reply, proofs.age(question)) : reply);
        return replies;
    }

    private static Reply withAge(Reply reply, Duration age) {
        String when = age.toSeconds() == 0 ? "just now" : Amounts.time(age) + " ago";
        return new Reply(Answer.yes, reply.reason() + "; checked " + when, Optional.of(age));
    }

    private static Optional<Reply> write(Evidence evidence) {
        if (evidence.view().settings().standbyCluster().isPresent()) {
            return off("a standby cluster takes no writes");
        }
        return evidence.leader()
                .filter(Report::primary)
                .map(leader ->
                        new Reply(
                                Answer.yes,
                                leader.name() + " is the primary" + afterCrash(leader)));
    }

    private static String afterCrash(Report leader) {
        Optional<String> pause = leader.estimate("crash");
        return leader.estimate("crash_recovery")
                .map(recovery ->
                        "; a crash recovery would take "
                                + recovery
                                + pause.filter(time -> !time.equals(recovery))
                                        .map(time -> ", so it would hand over in " + time)
                                        .orElse(""))
                .orElse("");
    }

    private static Optional<Reply> failover(Evidence evidence) {
        if (evidence.etcd().isEmpty()) {
            return off("this is a single server");
        }
        Rehearsal rehearsal = new Rehearsal(evidence.view(), evidence.reports());
        String time =
                evidence.leader()
                        .flatMap(leader -> leader.estimate("failover"))
                        .map(text -> "; that would take " + text)
                        .orElse("");
        return rehearsal.winners().stream()
                .map(Report::name)
                .reduce((one, other) -> one + " or " + other)
                .map(names ->
                        new Reply(
                                Answer.yes,
                                names
                                        + " would take over"
                                        + (rehearsal.synchronous()
                                                ? " with every synchronous commit"
                                                : ", but the last commits may be lost")
                                        + time));
    }

    private static Reply siteLoss(Evidence evidence) {
        return evidence.etcd().isEmpty() && evidence.sites().inUse()
                ? new Reply(Answer.off, "this is a single server")
                : SiteChecks.of(evidence).atBest();
    }

    private static Optional<Reply> restore(Evidence evidence) {
        if (evidence.view().settings().standbyCluster().isPresent()) {
            return off("a standby cluster leaves the backups to its source");
        }
        if (BackupChecks.declined(evidence)) {
            return off("Kumki's backups are off on purpose");
        }
        String proof =
                BackupChecks.verified(evidence)
                        .map(time ->
                                "a test restore passed "
                                        + Amounts.time(Duration.between(time, evidence.now()))
                                        + " ago")
                        .orElse("no test restore has run yet");
        if (evidence.leader()
                .filter(leader -> leader.status().has("citus") && !BackupChecks.coordinates(leader))
                .isPresent()) {
            return BackupChecks.lastBackup(evidence.reports())
                    .map(_ ->
                            new Reply(Answer.yes, "to the coordinator's restore points; " + proof));
        }
        return BackupChecks.restorableUntil(evidence)
                .map(time ->
                        new Reply(Answer.yes, "up to about " + TIME.format(time) + "; " + proof));
    }

    private static Optional<Reply> off(String reason) {
        return Optional.of(new Reply(Answer.off, reason));
    }
}
