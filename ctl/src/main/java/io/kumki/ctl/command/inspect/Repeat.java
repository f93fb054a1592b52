package io.kumki.ctl.command.inspect;

import io.kumki.ctl.session.Session;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that repeat a command until Ctrl-C. */
final class Repeat {

    private static final double DEFAULT_SECONDS = 2;

    @Option(names = "-W", description = "repeat every 2 seconds")
    private boolean repeat;

    @Option(
            names = {"-w", "--watch"},
            paramLabel = "SECONDS",
            description = "repeat at this interval")
    private @Nullable Double seconds;

    boolean wanted() {
        return repeat || seconds != null;
    }

    void run(Session session, Runnable round) {
        round.run();
        while (wanted() && !session.console().outputClosed()) {
            double wait = seconds == null ? DEFAULT_SECONDS : Math.max(0, seconds);
            session.sleep(Duration.ofMillis(Math.round(wait * 1000)));
            round.run();
        }
    }
}
