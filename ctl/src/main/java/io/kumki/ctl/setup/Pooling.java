package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.util.Optional;
import java.util.stream.Stream;

/** Whether the members run poolers, and in which mode. */
public enum Pooling {
    NONE("false"),
    /** On each machine whose PgBouncer suits the drivers, in the mode that the agent chooses. */
    WHERE_POSSIBLE("true"),
    SESSION("session"),
    TRANSACTION("transaction");

    private final String word;

    Pooling(String word) {
        this.word = word;
    }

    /**
     * @param name of the option or key, for the error
     */
    public static Pooling parse(String name, String value) {
        return Stream.of(values())
                .filter(pooling -> pooling.word.equals(value))
                .findFirst()
                .orElseThrow(() ->
                        new CtlException(
                                "%s is %s, but must be session, transaction or false. See docs/tasks/pooler.md"
                                        .formatted(name, Syntax.shown(value))));
    }

    /** The {@code pool_mode} that the operator has named. */
    public Optional<String> mode() {
        return this == SESSION || this == TRANSACTION ? Optional.of(word) : Optional.empty();
    }

    /** The value in {@code cluster.yml}. */
    @Override
    public String toString() {
        return word;
    }
}
