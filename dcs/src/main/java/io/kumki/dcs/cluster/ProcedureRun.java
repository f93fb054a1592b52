package io.kumki.dcs.cluster;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One request for a procedure, and how far it has come.
 *
 * @param number higher than that of all earlier runs
 * @param step a name that the kind defines; {@link #CHECK} until an agent begins the first one
 * @param values the arguments, and what the steps found. Never a secret
 * @param reports the last one of each member that takes part
 * @param detail for the operator: the plan, then the progress, then the result
 */
public record ProcedureRun(
        ProcedureKind kind,
        long number,
        Phase phase,
        String step,
        SortedMap<String, String> values,
        SortedMap<MemberName, Report> reports,
        String detail) {
    public static final String CHECK = "CHECK";

    public ProcedureRun {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
        reports = Collections.unmodifiableSortedMap(new TreeMap<>(reports));
    }

    /** What all kinds go through. */
    public enum Phase {
        /** Each member adds its report. The operator then starts the run or drops it. */
        CHECKING,
        /** It can be cancelled. */
        RUNNING,
        /** After the point of no return. */
        COMMITTED,
        DONE,
        FAILED
    }

    /** A member's result of a step. The text is for the operator. */
    public record Report(String step, boolean ok, String text) {}

    /** Whether the agents are working on it. */
    public boolean active() {
        return phase == Phase.RUNNING || phase == Phase.COMMITTED;
    }

    public Optional<String> value(String name) {
        return Optional.ofNullable(values.get(name));
    }

    /** Whether that member has reported on the current step. */
    public boolean reported(MemberName member) {
        Report report = reports.get(member);
        return report != null && report.step.equals(step);
    }

    /** The members that take part, and haven't reported on the current step. */
    public List<MemberName> awaited() {
        return reports.keySet().stream().filter(member -> !reported(member)).toList();
    }

    public ProcedureRun in(Phase next, String text) {
        return new ProcedureRun(kind, number, next, step, values, reports, text);
    }

    public ProcedureRun at(String next, String activity) {
        return new ProcedureRun(kind, number, phase, next, values, reports, activity);
    }

    /** Adds or replaces these values. */
    public ProcedureRun with(Map<String, String> more) {
        SortedMap<String, String> all = new TreeMap<>(values);
        all.putAll(more);
        return new ProcedureRun(kind, number, phase, step, all, reports, detail);
    }

    /** Adds a member's report on the current step. */
    public ProcedureRun withReport(MemberName member, boolean ok, String text) {
        SortedMap<MemberName, Report> all = new TreeMap<>(reports);
        all.put(member, new Report(step, ok, text));
        return new ProcedureRun(kind, number, phase, step, values, all, detail);
    }

    /** Says that a member has begun a check that may take longer than a minute. */
    public ProcedureRun withBegun(MemberName member) {
        return at("BEGUN", detail).withReport(member, true, "").at(step, detail);
    }

    /** How long each member waits for long transactions before its server stops. */
    public WaitLimit waitLimit() {
        return WaitLimit.stored(values);
    }
}
