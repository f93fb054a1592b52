package io.kumki.ctl.command;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.doctor.Doctor;
import io.kumki.ctl.doctor.Finding;
import io.kumki.ctl.doctor.Finding.Check;
import io.kumki.ctl.output.Amounts;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints what is wrong with a cluster or would go wrong, worst first. */
@Command(
        name = "doctor",
        description = {
            "Check the cluster and list its problems, worst first.",
            "Exit code: 0 no problem, 1 warnings, 2 critical problems."
        })
final class DoctorCommand extends ClusterCommand {

    private static final List<Column> COLUMNS =
            Stream.of("Severity", "Check", "Problem", "Remedy").map(Column::left).toList();

    @Parameters(
            arity = "0..1",
            paramLabel = "CLUSTER_NAME",
            description = "default: the configured cluster")
    private @Nullable String name;

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            description = "${COMPLETION-CANDIDATES}")
    private OutputFormat format = OutputFormat.pretty;

    @Option(
            names = "--skip",
            split = ",",
            paramLabel = "CHECK",
            description = "leave out checks: ${COMPLETION-CANDIDATES}")
    private List<Check> skipped = List.of();

    @Override
    public Integer call() {
        List<Finding> findings = examine();
        if (format == OutputFormat.pretty) {
            for (Finding finding : findings) {
                print(
                        "%-8s  %s: %s"
                                .formatted(finding.severity(), finding.check(), finding.problem()));
                print("          " + finding.remedy());
            }
            print(summary(findings));
        } else {
            print(
                    format.format(
                            "",
                            new Table(COLUMNS, findings.stream().map(DoctorCommand::row).toList()),
                            Missing.KEEP));
        }
        return findings.isEmpty() ? DONE : findings.getFirst().severity().exitCode();
    }

    private List<Finding> examine() {
        try (ClusterAccess cluster = open(clusterName(name), chosenGroup());
                Progress _ = console().progress("Checking " + cluster.name())) {
            Groups groups;
            try {
                groups = existing(cluster);
            } catch (CtlException e) {
                return List.of(
                        Check.etcd.critical(
                                String.valueOf(e.getMessage()),
                                "Fix this first: nothing else could be checked."));
            }
            return new Doctor(session(), cluster, Set.copyOf(skipped)).examine(groups);
        }
    }

    private static List<Object> row(Finding finding) {
        return List.of(
                finding.severity().name(),
                finding.check().name(),
                finding.problem(),
                finding.remedy());
    }

    private static String summary(List<Finding> findings) {
        List<Finding.Severity> all = findings.stream().map(Finding::severity).toList();
        return all.isEmpty()
                ? "No problems found."
                : "%d critical, %s, %s"
                        .formatted(
                                Collections.frequency(all, Finding.Severity.CRITICAL),
                                Amounts.count(
                                        Collections.frequency(all, Finding.Severity.WARNING),
                                        "warning"),
                                Amounts.count(
                                        Collections.frequency(all, Finding.Severity.NOTE), "note"));
    }
}
