package io.kumki.config.schema;

import io.kumki.config.Section;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads a described setting from the section that holds it. As in {@link Section}, a value of
 * another type reads as absent.
 */
public interface Key {

    Setting setting();

    /**
     * @throws IllegalStateException if the description has no fixed default
     */
    default Object defaultValue() {
        return setting()
                .defaultValue()
                .orElseThrow(() -> new IllegalStateException(setting().path() + " has no default"));
    }

    default int defaultInteger() {
        return (Integer) defaultValue();
    }

    default @Nullable Object get(Section section) {
        return section.get(setting().name());
    }

    default boolean isSet(Section section) {
        return section.has(setting().name());
    }

    default Section section(Section section) {
        return section.section(setting().name());
    }

    default Optional<String> text(Section section) {
        return section.text(setting().name());
    }

    default Optional<Path> path(Section section) {
        return section.path(setting().name());
    }

    default OptionalLong integer(Section section) {
        return section.integer(setting().name());
    }

    default List<String> texts(Section section) {
        return section.texts(setting().name());
    }

    default SortedMap<String, String> textMap(Section section) {
        return section.textMap(setting().name());
    }

    default String textOrDefault(Section section) {
        return text(section).orElse((String) defaultValue());
    }

    default int integerOrDefault(Section section) {
        return section.integer(setting().name(), defaultInteger());
    }

    /** Without a value and a default, a flag is false. */
    default boolean flag(Section section) {
        return section.flag(setting().name(), (Boolean) setting().defaultValue().orElse(false));
    }
}
