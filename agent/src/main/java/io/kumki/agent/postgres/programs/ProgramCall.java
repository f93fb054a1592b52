package io.kumki.agent.postgres.programs;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A program to be run.
 *
 * @param command the program and its arguments; never a password among them
 * @param environment overrides the agent's environment, from which the agent's own variables are
 *     removed
 * @param hidden further variables of the agent's environment that the program doesn't get
 * @param limit when it is ended
 * @param cancellation ended when cancelled
 * @param grace between asking it to end (SIGTERM) and killing it
 */
@RecordBuilder
public record ProgramCall(
        List<String> command,
        SortedMap<String, String> environment,
        List<String> hidden,
        Limit limit,
        Cancellation cancellation,
        Optional<Path> workingDirectory,
        Duration grace)
        implements ProgramCallBuilder.With {

    /** A program that has not ended after a minute has a limit of its own or is stuck. */
    private static final Duration DEFAULT_LIMIT = Duration.ofMinutes(1);

    private static final Duration DEFAULT_GRACE = Duration.ofSeconds(10);

    /**
     * Variables that would send a client to another server or database, or change its session or
     * output. Those for TLS and Kerberos stay, because the server's own connections use them too.
     * Host, port, user and database stay, because a call's own values override them.
     */
    private static final List<String> CLIENT_SETTINGS =
            List.of(
                    "PGSERVICE",
                    "PGHOSTADDR",
                    "PGTARGETSESSIONATTRS",
                    "PGLOADBALANCEHOSTS",
                    "PGAPPNAME",
                    "PGOPTIONS",
                    "PGTZ",
                    "PGDATESTYLE",
                    "PGGEQO",
                    "PGCLIENTENCODING",
                    "PG_COLOR");

    public ProgramCall {
        command = List.copyOf(command);
        environment = Collections.unmodifiableSortedMap(new TreeMap<>(environment));
        hidden = List.copyOf(hidden);
    }

    /**
     * @param idle whether only time without progress counts. A program that uses CPU time makes
     *     progress
     */
    public record Limit(Duration time, boolean idle) {}

    public static ProgramCall of(List<String> command) {
        return new ProgramCall(
                command,
                Collections.emptySortedMap(),
                List.of(),
                new Limit(DEFAULT_LIMIT, false),
                new Cancellation(),
                Optional.empty(),
                DEFAULT_GRACE);
    }

    public ProgramCall with(String variable, String value) {
        TreeMap<String, String> changed = new TreeMap<>(environment);
        changed.put(variable, value);
        return withEnvironment(changed);
    }

    /** Hides these variables of the agent's environment. A value from {@link #with} stays. */
    public ProgramCall without(List<String> variables) {
        return withHidden(Stream.concat(hidden.stream(), variables.stream()).toList());
    }

    /** For a program that logs in to PostgreSQL for the agent, and not for a user's script. */
    public ProgramCall withoutClientSettings() {
        return without(CLIENT_SETTINGS);
    }

    /**
     * Requests messages in English, so that the agent can parse them. In the locale C, {@code
     * LANGUAGE} has no effect.
     */
    public ProgramCall inEnglish() {
        return with("LANG", "C").with("LC_ALL", "C");
    }

    public ProgramCall within(Duration time) {
        return withLimit(new Limit(time, false));
    }

    /**
     * For work that grows with the data. It is ended once it has made no progress for this long.
     */
    public ProgramCall idleAtMost(Duration time) {
        return withLimit(new Limit(time, true));
    }

    /** Kills the program without a grace period. */
    public ProgramCall withoutGrace() {
        return withGrace(Duration.ZERO);
    }

    public ProgramCall cancelledBy(Cancellation by) {
        return withCancellation(by);
    }

    public ProgramCall in(Path directory) {
        return withWorkingDirectory(Optional.of(directory));
    }

    /** What it writes to standard output is thrown away, however much it is. */
    public ProgramCall withoutOutput() {
        List<String> quiet =
                new ArrayList<>(List.of("/bin/sh", "-c", "exec \"$@\" >/dev/null", "sh"));
        quiet.addAll(command);
        return withCommand(quiet);
    }

    /** A copy with more arguments at its end. */
    public ProgramCall plus(List<String> arguments) {
        List<String> longer = new ArrayList<>(command);
        longer.addAll(arguments);
        return withCommand(longer);
    }
}
