package io.kumki.agent.features.backup.verify;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.restapi.Verification;
import io.kumki.restapi.VerificationStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * This member's last results, in memory and on disk. One thread at a time may change them, which
 * blocks.
 */
final class Results {

    private static final Logger LOG = LoggerFactory.getLogger(Results.class);

    private volatile VerificationStatus known = VerificationStatus.NONE;

    /** Any thread may call it. */
    VerificationStatus status(Optional<Duration> interval, Optional<String> step) {
        VerificationStatus now = known;
        return new VerificationStatus(interval, now.last(), now.lastVerdict(), step);
    }

    /**
     * Removes what an earlier agent left, and reads its results. It may have used the default
     * place.
     */
    void recover(PostgresConfig postgres, Optional<Path> directory, Instant now) {
        List<Verification> found = new ArrayList<>();
        known.lastVerdict().ifPresent(found::add);
        known.last().ifPresent(found::add);
        boolean interrupted = false;
        for (Optional<Path> place :
                Stream.of(Optional.<Path>empty(), directory).distinct().toList()) {
            try {
                Scratch scratch = Scratch.of(postgres, place);
                interrupted |= scratch.remove();
                found.addAll(scratch.results().read());
            } catch (IOException e) {
                LOG.atWarn()
                        .addKeyValue("error", e.getMessage())
                        .log("can't read or remove the files of an earlier verification");
            }
        }
        found.sort(Comparator.comparing(Verification::ended));
        found.forEach(this::remember);
        if (interrupted) {
            add(
                    new Verification(
                            now,
                            Verification.Outcome.COULD_NOT_RUN,
                            "the agent ended during the verification",
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty()),
                    postgres,
                    directory);
        }
    }

    void add(Verification result, PostgresConfig postgres, Optional<Path> directory) {
        remember(result);
        log(result);
        try {
            Scratch.of(postgres, directory).results().write(known);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't save the verification's result, so it is lost when the agent restarts");
        }
    }

    private synchronized void remember(Verification result) {
        boolean verdict = result.outcome() != Verification.Outcome.COULD_NOT_RUN;
        known =
                new VerificationStatus(
                        Optional.empty(),
                        Optional.of(result),
                        verdict ? Optional.of(result) : known.lastVerdict(),
                        Optional.empty());
    }

    private static void log(Verification result) {
        LoggingEventBuilder line =
                switch (result.outcome()) {
                    case PASSED -> LOG.atInfo().setMessage("the backup passed its verification");
                    case FAILED -> LOG.atError().setMessage("the backup failed its verification");
                    case COULD_NOT_RUN ->
                            LOG.atWarn().setMessage("the backup couldn't be verified");
                };
        line.addKeyValue("label", result.backup().orElse("none"))
                .addKeyValue("reason", result.reason())
                .log();
    }
}
