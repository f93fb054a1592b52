package io.kumki.ha.model;

import java.util.Optional;

/**
 * An element of {@code ignore_slots}. A slot that matches all given values is never dropped.
 *
 * @param type {@code physical} or {@code logical}
 */
public record IgnoredSlot(
        Optional<String> name,
        Optional<String> type,
        Optional<String> database,
        Optional<String> plugin) {

    public boolean matches(LocalServer.Slot slot) {
        return name.filter(text -> !text.equals(slot.name())).isEmpty()
                && type.filter(text -> !text.equals(slot.logical() ? "logical" : "physical"))
                        .isEmpty()
                && database.filter(text -> !text.equals(slot.database())).isEmpty()
                && plugin.filter(text -> !text.equals(slot.plugin())).isEmpty();
    }
}
