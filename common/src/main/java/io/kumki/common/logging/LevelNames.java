package io.kumki.common.logging;

import java.util.Locale;
import java.util.Optional;
import java.util.logging.Level;

/** Patroni's names for the levels of java.util.logging. */
public final class LevelNames {

    private LevelNames() {}

    public static Optional<Level> parse(String name) {
        return switch (name.toUpperCase(Locale.ROOT)) {
            case "DEBUG" -> Optional.of(Level.FINE);
            case "INFO" -> Optional.of(Level.INFO);
            case "WARN", "WARNING" -> Optional.of(Level.WARNING);
            case "ERROR", "FATAL", "CRITICAL" -> Optional.of(Level.SEVERE);
            default -> Optional.empty();
        };
    }

    public static String of(Level level) {
        if (level.intValue() >= Level.SEVERE.intValue()) {
            return "ERROR";
        }
        if (level.intValue() >= Level.WARNING.intValue()) {
            return "WARNING";
        }
        return level.intValue() >= Level.INFO.intValue() ? "INFO" : "DEBUG";
    }
}
