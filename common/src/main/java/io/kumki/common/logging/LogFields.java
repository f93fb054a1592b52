package io.kumki.common.logging;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.KeyValuePair;

/** The key-value pairs of a log record. Empty ones are left out. */
public final class LogFields {

    /** A record that carries its fields, until a formatter decides how they look. */
    static final class Entry extends LogRecord {

        private static final long serialVersionUID = 1L;

        private final transient List<KeyValuePair> fields;

        Entry(Level level, String message, List<KeyValuePair> fields) {
            super(level, message);
            this.fields = fields;
        }
    }

    private LogFields() {}

    /** The fields that have a value, in the order in which they were added. */
    public static List<KeyValuePair> of(LogRecord entry) {
        if (!(entry instanceof Entry own) || own.fields == null) {
            return List.of();
        }
        return own.fields.stream().filter(field -> !empty(field.value)).toList();
    }

    /** One line of text: {@code decision taken (rule=leader.holds-lock, leader=pg-1)}. */
    public static String text(LogRecord entry) {
        String message = String.valueOf(entry.getMessage());
        List<KeyValuePair> fields = of(entry);
        return fields.isEmpty()
                ? message
                : fields.stream()
                        .map(field -> field.key + "=" + plain(field.value))
                        .collect(Collectors.joining(", ", message + " (", ")"));
    }

    /** The value as a person writes it: without the {@code Optional} around it. */
    public static @Nullable Object plain(@Nullable Object value) {
        return value instanceof Optional<?> optional ? optional.orElse(null) : value;
    }

    private static boolean empty(@Nullable Object value) {
        return switch (plain(value)) {
            case null -> true;
            case Collection<?> several -> several.isEmpty();
            case Object one -> one.toString().isBlank();
        };
    }
}
