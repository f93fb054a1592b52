package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.process.ServerProcess.Signal;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.FileLines;
import io.kumki.agent.postgres.settings.FileLines.Line;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ConfigMask;
import io.kumki.dcs.cluster.ParameterChange;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the server after the agent has written its files. It first asks whether the server would
 * accept them, leaves out the refused lines with a {@link Substitute}, and reports those.
 * Thread-safe; calls block.
 */
final class Reloads {
    private static final Logger LOG = LoggerFactory.getLogger(Reloads.class);

    private static final Duration WAIT = Duration.ofSeconds(2);
    private static final Duration STEP = Duration.ofMillis(10);

    /** An edit of the files, and a reload that the server refuses, leave no trace in a session. */
    private static final Duration BETWEEN_CHECKS = Duration.ofSeconds(30);

    /** The server reports one syntax error of a file at a time, and only then unknown names. */
    private static final int MOST_ROUNDS = 10;

    /**
     * @param modified when the line's file was changed, as the agent found it
     */
    private record LeftOut(ProcessIdentity server, Line line, long modified) {}

    /** Which of these errors are invalid values. Finding that out runs a program. */
    private record Invalid(List<Line> errors, List<Line> values) {}

    private final ServerSetup installation;
    private final ServerProcess process;
    private final ConfigFiles files;
    private final Heartbeat heartbeat;
    private final Substitute substitute;
    private volatile List<LeftOut> leftOut = List.of();
    private volatile Invalid invalid = new Invalid(List.of(), List.of());
    private volatile Deadline nextCheck = Deadline.in(Duration.ZERO);

    /** The server couldn't be asked before the last signal, so it may have refused that reload. */
    private volatile boolean unchecked;

    Reloads(
            ServerSetup installation,
            ServerProcess process,
            ConfigFiles files,
            Heartbeat heartbeat) {
        this.installation = installation;
        this.process = process;
        this.files = files;
        this.heartbeat = heartbeat;
        this.substitute = new Substitute(installation);
    }

    /** Returns whether the server could be signalled. */
    boolean signal(ProcessIdentity server) throws IOException {
        unchecked = true;
        if (process.accepting()) {
            files.whileUnchanged(() -> leaveOutRefused(server));
        }
        return process.signal(server, Signal.HUP);
    }

    /** Like {@link #signal}, and waits until the agent's own session has read the files. */
    boolean signalAndWait(ProcessIdentity server) throws IOException {
        String before = process.accepting() ? loadTime(server) : "";
        boolean told = signal(server);
        try {
            if (told
                    && !before.isEmpty()
                    && !Deadline.in(WAIT).await(STEP, () -> !loadTime(server).equals(before))) {
                unchecked = true;
                LOG.atWarn().log("the server hasn't confirmed the reload yet; checking again");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return told;
    }

    private void leaveOutRefused(ProcessIdentity server) throws IOException {
        List<LeftOut> found = new ArrayList<>();
        try {
            FileLines lines = heartbeat.ask(server, WAIT, FileLines::read);
            for (int round = 0; round < MOST_ROUNDS && !lines.refused().isEmpty(); round++) {
                lines.refused()
                        .forEach(line -> found.add(new LeftOut(server, line, modified(line))));
                substitute.leaveOut(lines);
                lines = heartbeat.ask(server, WAIT, FileLines::read);
            }
            unchecked = false;
            leftOut = List.copyOf(found);
            report(lines);
            keep(lines);
        } catch (SQLException e) {
            notAsked(e);
        }
    }

    /**
     * Reports the lines that the server would refuse, from time to time.
     *
     * @param reloaded whether the server has read its files since the last call
     * @return whether the agent must write its files and reload them again
     */
    boolean check(ProcessIdentity server, boolean reloaded) throws IOException {
        if (!unchecked && !reloaded && !nextCheck.passed()) {
            return false;
        }
        // a start reads the files as the operator has them
        leftOut = leftOut.stream().filter(one -> one.server.equals(server)).toList();
        try {
            FileLines lines = heartbeat.ask(server, WAIT, FileLines::read);
            nextCheck = Deadline.in(BETWEEN_CHECKS);
            boolean refusedLast = unchecked && !lines.refused().isEmpty();
            unchecked = false;
            report(lines);
            if (reloaded) {
                keep(lines);
            }
            // a start or an earlier agent has included the substitute for a reason that isn't known
            return refusedLast || leftOut.isEmpty() && substitute.isIncluded();
        } catch (SQLException e) {
            notAsked(e);
            return false;
        }
    }

    /** A full disk must not stop the reload. */
    private void keep(FileLines lines) {
        try {
            if (lines.refused().isEmpty()) {
                substitute.save(lines, invalidIn(lines));
            }
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log(
                            "can't record the accepted settings, so a wrong line in the server's files could stop its reloads");
        }
    }

    private List<Line> invalidIn(FileLines lines) {
        Invalid known = invalid;
        if (!known.errors.equals(lines.errors())) {
            known = new Invalid(lines.errors(), substitute.withInvalidValues(lines.errors()));
            invalid = known;
        }
        return known.values;
    }

    /** Whether the operator has edited a file that the server doesn't read at present. */
    boolean refusedFileChanged() {
        return leftOut.stream()
                .filter(one -> one.line.isIncluded())
                .anyMatch(one -> modified(one.line) != one.modified);
    }

    /** The parameters that only the installed programs know. */
    SortedMap<String, ParameterChange> waitingForRestart() {
        SortedMap<String, ParameterChange> waiting = new TreeMap<>();
        leftOut.stream()
                .map(LeftOut::line)
                .filter(Line::isAgentsSetting)
                .forEach(line ->
                        waiting.put(
                                line.name(),
                                new ParameterChange(
                                        "", ConfigMask.parameter(line.name(), line.value()))));
        return waiting;
    }

    /** When the agent's session last read the files; empty if it can't be asked. */
    String loadTime(ProcessIdentity server) {
        try {
            return heartbeat.ask(
                    server,
                    WAIT,
                    connection -> Sql.value(connection, "SELECT pg_conf_load_time()").orElse(""));
        } catch (SQLException e) {
            // the server is starting, stopping or slow, so there is nothing to compare
            return "";
        }
    }

    private void report(FileLines now) throws IOException {
        Stream<Line> lines =
                Stream.concat(
                        leftOut.stream().map(LeftOut::line).filter(Line::isIncluded),
                        (now.refused().isEmpty() ? invalidIn(now) : now.refused())
                                .stream().filter(line -> !line.isAgentsSetting()));
        installation.refusedLines(
                Stream.concat(
                                lines.map(Line::problem).distinct(),
                                substitute.leftOutOfAutoConf().stream())
                        .toList());
    }

    private static long modified(Line line) {
        return line.file().toFile().lastModified();
    }

    private static void notAsked(SQLException e) {
        LOG.atDebug()
                .addKeyValue("error", e.getMessage())
                .log("can't ask the server whether it accepts its files; asking again soon");
    }
}
