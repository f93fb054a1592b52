package io.kumki.dcs.cluster;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The operations in steps that share the key {@code procedure}. */
public enum ProcedureKind {
    ROLLING_RESTART("rolling restart"),
    PASSWORD_ROTATION("password rotation"),
    UPGRADE("major upgrade"),
    UPGRADE_UNDO("undo of the upgrade"),
    UPGRADE_CONFIRM("confirmation of the upgrade");

    private final String title;

    ProcedureKind(String title) {
        this.title = title;
    }

    /** For messages, after "the". */
    public String title() {
        return title;
    }

    /** In etcd and in the REST API, such as {@code upgrade-undo}. */
    public String wireName() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public static Optional<ProcedureKind> parse(String text) {
        return Stream.of(values()).filter(kind -> kind.wireName().equals(text)).findFirst();
    }
}
