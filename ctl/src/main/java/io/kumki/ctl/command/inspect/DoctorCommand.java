package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.FormatOption;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.doctor.Doctor;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question;
import io.kumki.health.Verdict;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Prints what is wrong with a cluster or would go wrong, worst first. */
@Command(
        name = "doctor",
        description = {
            "Check the cluster and list its problems, worst first.",
            "Exit code: 0 no problem, 1 warnings or checks that couldn't run, 2 critical problems."
        })
public final class DoctorCommand extends ClusterCommand {

    private static final List<Column> COLUMNS =
            Stream.of("Severity", "Check", "Problem", "Remedy").map(Column::left).toList();

    @Mixin private final ClusterName name = new ClusterName();

    @Mixin private final FormatOption format = new FormatOption();

    @Option(
            names = "--skip",
            split = ",",
            paramLabel = "CHECK",
            description = "leave out checks: ${COMPLETION-CANDIDATES}")
    private List<Check> skipped = List.of();

    @Override
    public Integer call() {
        Verdict verdict = examine();
        List<Finding> findings = verdict.findings();
        if (format.chosen() == OutputFormat.pretty) {
            for (Finding finding : findings) {
                print(
                        "%-8s  %s: %s"
                                .formatted(finding.severity(), finding.check(), finding.problem()));
                print("          " + finding.remedy());
            }
            print(summary(verdict));
            print("");
            for (Question question : verdict.questions()) {
                Verdict.Reply reply = verdict.reply(question);
                print(
                        "%-46s %s: %s"
                                .formatted(
                                        question.text(), reply.answer().words(), reply.reason()));
            }
        } else {
            print(
                    format.chosen()
                            .format(
                                    "",
                                    new Table(
                                            COLUMNS,
                                            findings.stream().map(DoctorCommand::row).toList()),
                                    Missing.KEEP));
        }
        return findings.isEmpty() ? DONE : findings.getFirst().severity().exitCode();
    }

    private Verdict examine() {
        try (ClusterAccess cluster = open(clusterName(name.given()), chosenGroup());
                Progress _ = console().progress("Checking " + cluster.name())) {
            Doctor doctor = new Doctor(session(), cluster, Set.copyOf(skipped));
            Groups groups;
            try {
                groups = existing(cluster);
            } catch (CtlException e) {
                return doctor.withoutEtcd(String.valueOf(e.getMessage()));
            }
            return doctor.examine(groups);
        }
    }

    private static List<Object> row(Finding finding) {
        return List.of(
                finding.severity().name(),
                finding.check().name(),
                finding.problem(),
                finding.remedy());
    }

    private static String summary(Verdict verdict) {
        long unknown = verdict.count(Finding.Severity.UNKNOWN);
        return verdict.findings().isEmpty()
                ? "No problems found."
                : "%d critical, %s, %s%s"
                        .formatted(
                                verdict.count(Finding.Severity.CRITICAL),
                                Amounts.count(verdict.count(Finding.Severity.WARNING), "warning"),
                                Amounts.count(verdict.count(Finding.Severity.NOTE), "note"),
                                unknown == 0 ? "" : ", " + unknown + " unknown");
    }
}
