package io.kumki.agent.host;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.agent.config.LogSettings;
import io.kumki.common.logging.LevelNames;
import io.kumki.common.logging.LogFields;
import io.kumki.common.machine.JavaDefaults;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.logging.ConsoleHandler;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.KeyValuePair;

/**
 * Applies the configuration's {@code log} section to java.util.logging. That section sets where log
 * lines go, and their format.
 */
public final class LogOutput {

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss,SSS", Locale.ROOT)
                    .withZone(JavaDefaults.localZone());

    /**
     * These libraries log only noise at INFO, and an outage of etcd is reported by our own adapter.
     */
    private static final String[] QUIET = {"io.grpc", "io.netty", "io.vertx", "io.etcd"};

    // held, because java.util.logging drops unreferenced loggers
    private static final List<Logger> KEPT = new ArrayList<>();

    /** Looked up once, because each {@code GET /patroni} reads its handler. */
    private static final Logger ROOT = Logger.getLogger("");

    /** A start logs about this many records at once. */
    private static final int SMALLEST_QUEUE = 100;

    private LogOutput() {}

    /**
     * Takes over the settings; what was set before is replaced.
     *
     * @throws IOException if the log file can't be opened; the message names it
     */
    public static void configure(LogSettings settings) throws IOException {
        Handler handler =
                LogQueue.start(
                        () -> handler(settings),
                        () -> console(settings),
                        Math.max(SMALLEST_QUEUE, settings.maxQueueSize()));
        LogManager.getLogManager().reset();
        KEPT.clear();
        Level level = level(settings.level());
        ROOT.addHandler(handler);
        ROOT.setLevel(level);
        for (String name : QUIET) {
            keep(name, Level.SEVERE);
        }
        settings.loggers().forEach((name, value) -> keep(name, level(value)));
    }

    /** How many records the log couldn't take since {@link #configure}. On any thread. */
    public static long recordsLost() {
        for (Handler handler : ROOT.getHandlers()) {
            if (handler instanceof LogQueue queue) {
                return queue.lost();
            }
        }
        return 0;
    }

    private static void keep(String name, Level level) {
        Logger logger = Logger.getLogger(name);
        logger.setLevel(level);
        KEPT.add(logger);
    }

    private static Handler handler(LogSettings settings) throws IOException {
        return settings.file().isEmpty()
                ? console(settings)
                : formatted(new LogFile(settings.file().get()), settings);
    }

    private static Handler console(LogSettings settings) {
        return formatted(new ConsoleHandler(), settings);
    }

    private static Handler formatted(Handler handler, LogSettings settings) {
        handler.setLevel(Level.ALL);
        handler.setFormatter(settings.json() ? new JsonLine(settings.staticFields()) : new Line());
        return handler;
    }

    private static Level level(String name) {
        return LevelNames.parse(name).orElse(Level.INFO);
    }

    private static String stackTrace(LogRecord record) {
        if (record.getThrown() == null) {
            return "";
        }
        StringWriter text = new StringWriter();
        record.getThrown().printStackTrace(new PrintWriter(text));
        return text.toString();
    }

    /** {@code 2026-11-21 05:00:00,123 INFO: no action (member=pg-1, rule=leader.holds-lock, …)}. */
    static final class Line extends Formatter {
        @Override
        public String format(LogRecord record) {
            String trace = stackTrace(record);
            return TIME.format(record.getInstant())
                    + " "
                    + LevelNames.of(record.getLevel())
                    + ": "
                    + oneRecord(LogFields.text(record) + (trace.isEmpty() ? "" : "\n" + trace))
                    + "\n";
        }

        /**
         * Keeps quoted text from looking like a log record or controlling a terminal. Further lines
         * are indented.
         */
        private static String oneRecord(String text) {
            StringBuilder shown = new StringBuilder(text.length() + 16);
            text.strip()
                    .chars()
                    .forEach(c -> {
                        if (c == '\n') {
                            shown.append("\n    ");
                        } else if (c == '\t'
                                || c >= ' ' && c < 0x7F
                                || c >= 0xA0 && c != 0x2028 && c != 0x2029) {
                            shown.append((char) c);
                        } else {
                            shown.append(String.format(Locale.ROOT, "\\u%04x", c));
                        }
                    });
            return shown.toString();
        }
    }

    /** One JSON object a line; each field of a record is a field of its own. */
    static final class JsonLine extends Formatter {
        private static final ObjectMapper JSON = new ObjectMapper();
        private final Map<String, ?> fixed;

        JsonLine(Map<String, ?> fixed) {
            this.fixed = fixed;
        }

        @Override
        public String format(LogRecord record) {
            Map<String, Object> line = new LinkedHashMap<>();
            line.put("asctime", TIME.format(record.getInstant()));
            line.put("levelname", LevelNames.of(record.getLevel()));
            line.put("message", String.valueOf(record.getMessage()));
            for (KeyValuePair field : LogFields.of(record)) {
                line.putIfAbsent(field.key, json(field.value));
            }
            if (record.getThrown() != null) {
                line.put("exc_info", stackTrace(record));
            }
            fixed.forEach((key, value) -> line.put(key, String.valueOf(value)));
            try {
                return JSON.writeValueAsString(line) + "\n";
            } catch (JsonProcessingException e) {
                throw new IllegalStateException("a map of texts can't fail to become JSON", e);
            }
        }

        private static Object json(@Nullable Object value) {
            Object plain = LogFields.plain(value);
            return plain instanceof Number || plain instanceof Boolean
                    ? plain
                    : String.valueOf(plain);
        }
    }
}
