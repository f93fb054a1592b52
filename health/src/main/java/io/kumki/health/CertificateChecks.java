package io.kumki.health;

import io.kumki.common.tls.CertificateInUse;
import io.kumki.common.tls.CertificateReport;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Checks when certificates expire, and whether their renewals were accepted. */
public final class CertificateChecks {

    public static final String RENEW =
            "Run kumkictl certificates renew in the directory from kumkictl init, or see docs/tasks/tls.md.";

    private CertificateChecks() {}

    public static List<Finding> of(CertificateReport report, Instant now) {
        List<Finding> findings = new ArrayList<>();
        report.certificates().stream()
                .filter(one -> one.due(now))
                .forEach(one -> findings.add(expiry(one, now)));
        report.problems().stream()
                .filter(problem -> !seenBefore(report, problem))
                .forEach(problem -> findings.add(problem(problem)));
        if (!report.current()) {
            findings.add(
                    Check.certificates.unknown(
                            "its certificates weren't checked",
                            "If its agent hasn't just started, read its log."));
        }
        return findings;
    }

    /** Other checks report a program that is down, and its last certificate still counts. */
    private static boolean seenBefore(CertificateReport report, CertificateReport.Problem problem) {
        return problem.kind() == CertificateReport.Kind.UNREACHABLE
                && report.certificates().stream()
                        .anyMatch(one -> one.where().equals(problem.where()));
    }

    private static Finding expiry(CertificateInUse certificate, Instant now) {
        return Check.certificates
                .warning(certificate.describe(now), RENEW)
                .criticalIf(certificate.urgent(now))
                .answersIf(certificate.urgent(now), Answer.at_risk, Question.write)
                .answersIf(certificate.expired(now), Answer.unknown, Question.write)
                .openly(certificate.use().words() + ending(certificate.notAfter(), now));
    }

    /** Such as {@code " expires in 20 hours"}. */
    public static String ending(Instant end, Instant now) {
        return end.isBefore(now)
                ? " has expired"
                : " expires in " + Amounts.time(Duration.between(now, end));
    }

    private static Finding problem(CertificateReport.Problem problem) {
        String subject = problem.use().words();
        return switch (problem.kind()) {
            case UNREADABLE, REFUSED ->
                    Check.certificates
                            .warning(
                                    problem.message(),
                                    "Correct the files before the next restart. The agent reads them again by itself.")
                            .openly("the files for " + subject + " can't be used");
            case UNREACHABLE ->
                    Check.certificates
                            .unknown(problem.message(), "Check that its program runs.")
                            .openly(subject + " wasn't checked");
        };
    }
}
