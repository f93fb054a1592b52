package io.kumki.common.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

class FieldLoggingTest {

    private static final String NAME = "io.kumki.common.logging.test";

    private final java.util.logging.Logger target = java.util.logging.Logger.getLogger(NAME);
    private final Logger log = new FieldLogging().getLoggerFactory().getLogger(NAME);
    private final List<LogRecord> entries = new ArrayList<>();
    private final Handler collector =
            new Handler() {
                @Override
                public void publish(LogRecord entry) {
                    entries.add(entry);
                }

                @Override
                public void flush() {}

                @Override
                public void close() {}
            };

    @BeforeEach
    void collect() {
        target.setUseParentHandlers(false);
        target.addHandler(collector);
    }

    @AfterEach
    void stop() {
        target.removeHandler(collector);
        target.setUseParentHandlers(true);
    }

    @Test
    void theSentenceComesFirstAndTheFieldsInBrackets() {
        log.atInfo()
                .addKeyValue("operation", "bootstrap")
                .addKeyValue("outcome", "done")
                .addKeyValue("tookMs", 2801L)
                .log("operation ended");
        assertThat(text())
                .isEqualTo("operation ended (operation=bootstrap, outcome=done, tookMs=2801)");
    }

    @Test
    void emptyFieldsAreLeftOut() {
        log.atWarn()
                .addKeyValue("action", "")
                .addKeyValue("leader", Optional.empty())
                .addKeyValue("members", List.of())
                .addKeyValue("error", (Object) null)
                .addKeyValue("next", Optional.of("pg-2"))
                .addKeyValue("leaseLeftMs", 0)
                .log("decision taken");
        assertThat(text()).isEqualTo("decision taken (next=pg-2, leaseLeftMs=0)");
    }

    @Test
    void aSentenceWithoutFieldsStandsAlone() {
        log.info("plain {}", "text");
        log.atInfo().addKeyValue("leader", "").log("no leader");
        assertThat(entries).extracting(LogFields::text).containsExactly("plain text", "no leader");
    }

    /** A value may quote anything, braces too. */
    @Test
    void aValueIsNoTemplate() {
        log.atInfo().addKeyValue("reason", "{} {0}").log("took {} s", 3);
        assertThat(text()).isEqualTo("took 3 s (reason={} {0})");
    }

    @Test
    void levelsNamesAndCausesAreKept() {
        IllegalStateException cause = new IllegalStateException("why");
        log.atError().setCause(cause).log("one");
        log.warn("two", cause);
        log.atWarn().log("three {}", "times", cause);
        log.debug("hidden");
        assertThat(entries).extracting(LogRecord::getThrown).containsExactly(cause, cause, cause);
        assertThat(entries)
                .extracting(LogRecord::getLevel)
                .containsExactly(Level.SEVERE, Level.WARNING, Level.WARNING);
        assertThat(entries).extracting(LogRecord::getLoggerName).containsOnly(NAME);
    }

    private String text() {
        assertThat(entries).hasSize(1);
        return LogFields.text(entries.getFirst());
    }
}
