package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;

/**
 * The running server whose data the cluster begins with.
 *
 * @param major its version of PostgreSQL. The other machines need it before they can ask the server
 */
public record Adoption(String machine, int major) {

    /** Reads {@code NAME:VERSION}. */
    public static Adoption parse(String key, String text) {
        if (!text.matches("[^:]+:(1[2-9]|[2-9]\\d)")) {
            throw new CtlException(
                    "%s is %s, but must be a machine and the version that pg_lsclusters shows there, 12 or newer, such as pg-1:17"
                            .formatted(key, Syntax.shown(text)));
        }
        String[] parts = text.split(":", 2);
        return new Adoption(Syntax.MACHINE.check(key, parts[0]), Integer.parseInt(parts[1]));
    }

    /** A replacement with the same name doesn't have that server. */
    public boolean isOn(Machine other) {
        return other.name().equals(machine) && !other.added();
    }

    @Override
    public String toString() {
        return machine + ":" + major;
    }
}
