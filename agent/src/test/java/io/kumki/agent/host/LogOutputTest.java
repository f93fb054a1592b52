package io.kumki.agent.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.logging.FieldLogging;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class LogOutputTest {

    private static final String FORGED =
            "x\r\n2026-11-21 05:00:00,123 ERROR: forged \u001b[2J\u0085\u2028 done";

    @Test
    void nothingThatIsQuotedLooksLikeARecordOfItsOwn() {
        String line = new LogOutput.Line().format(new LogRecord(Level.INFO, FORGED));
        assertThat(line)
                .contains(
                        "x\\u000d\n    2026-11-21 05:00:00,123 ERROR: forged \\u001b[2J\\u0085\\u2028"
                                + " done\n");
        assertThat(line.lines().filter(one -> !one.startsWith("    "))).hasSize(1);
    }

    @Test
    void neitherDoesTheMessageOfAnException() {
        LogRecord record = new LogRecord(Level.SEVERE, "request failed");
        record.setThrown(new IllegalStateException(FORGED));
        String text = new LogOutput.Line().format(record);
        assertThat(text).contains("LogOutputTest").endsWith("\n");
        assertThat(text.lines().filter(one -> !one.startsWith("    "))).hasSize(1);
    }

    @Test
    void umlautsAndOtherScriptsStayReadable() {
        assertThat(new LogOutput.Line().format(new LogRecord(Level.INFO, "grün\t日本 𝄞")))
                .endsWith(" INFO: grün\t日本 𝄞\n");
    }

    @Test
    void inJsonEachFieldStandsAlone() {
        List<String> lines = new ArrayList<>();
        LogOutput.JsonLine form = new LogOutput.JsonLine(Map.of("site", "a"));
        Logger logger = Logger.getLogger("io.kumki.json-line");
        Handler collector =
                new Handler() {
                    @Override
                    public void publish(LogRecord record) {
                        lines.add(form.format(record));
                    }

                    @Override
                    public void flush() {}

                    @Override
                    public void close() {}
                };
        logger.setUseParentHandlers(false);
        logger.addHandler(collector);
        new FieldLogging()
                .getLoggerFactory()
                .getLogger(logger.getName())
                .atInfo()
                .addKeyValue("member", Optional.of("pg-1"))
                .addKeyValue("tookMs", 2801L)
                .addKeyValue("leader", "")
                .addKeyValue("message", "no field replaces the sentence")
                .log("operation ended");
        logger.removeHandler(collector);
        assertThat(lines).hasSize(1);
        assertThat(lines.getFirst())
                .endsWith(
                        "\"levelname\":\"INFO\",\"message\":\"operation ended\",\"member\":\"pg-1\","
                                + "\"tookMs\":2801,\"site\":\"a\"}\n");
    }
}
