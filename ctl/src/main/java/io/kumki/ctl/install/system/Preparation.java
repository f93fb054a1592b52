package io.kumki.ctl.install.system;

import io.kumki.ctl.console.Console;
import java.util.List;

/** A change outside Kumki's own files, which the operator must confirm. */
public record Preparation(String description, Runnable action) {

    /** Prints the changes that need the operator's consent, and returns whether there are any. */
    public static boolean announce(List<String> changes, Console console) {
        if (!changes.isEmpty()) {
            console.print("The installation deletes no data. It will:");
            changes.forEach(change -> console.print("  - " + change));
        }
        return !changes.isEmpty();
    }
}
