package io.kumki.ctl.command.base;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.session.Session;
import java.time.OffsetDateTime;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The time of a switchover or restart, as given or asked for. */
public final class ScheduledTime {

    private ScheduledTime() {}

    /**
     * @param given the option's value; null if there was none
     * @param action {@code switchover} or {@code restart}
     * @param paused whether nothing can be scheduled
     * @return empty for now
     */
    public static Optional<OffsetDateTime> of(
            Session session, @Nullable String given, String action, boolean force, boolean paused) {
        Optional<OffsetDateTime> time = ask(session, given, action, force);
        if (time.isPresent() && paused) {
            throw pausedError(action);
        }
        return time;
    }

    public static CtlException pausedError(String action) {
        return new CtlException("Can't schedule " + action + " in the paused state");
    }

    public static Optional<OffsetDateTime> ask(
            Session session, @Nullable String given, String action, boolean force) {
        String text = given;
        if (text == null) {
            text =
                    force
                            ? "now"
                            : session.console()
                                    .prompt(
                                            "When should the %s take place (e.g. %s%s) "
                                                    .formatted(
                                                            action,
                                                            Timestamps.nextHour(session.clock()),
                                                            action.equals("switchover") ? " " : ""),
                                            "now");
        }
        if (text.isBlank()) {
            throw new CtlException("--scheduled is empty. Give a time, or \"now\"");
        }
        if (text.equals("now")) {
            return Optional.empty();
        }
        Optional<OffsetDateTime> time = Timestamps.parse(text, session.clock());
        if (time.isEmpty()) {
            throw new CtlException(
                    "Unable to parse scheduled timestamp ("
                            + text
                            + "). It should be in an unambiguous format (e.g. ISO 8601)");
        }
        return time;
    }
}
