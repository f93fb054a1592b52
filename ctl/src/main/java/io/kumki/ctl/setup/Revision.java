package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.util.List;

/**
 * Which cluster a bundle belongs to, and how new it is.
 *
 * @param id random, so that two clusters of one name differ
 * @param caStep the phases of all replacements of the CAs so far. Each replacement has three: trust
 *     the new CAs too, sign with them, and drop the old ones
 */
public record Revision(String id, int number, int caStep) {

    private static final int PHASES = 3;

    public Revision {
        Syntax.ID.check("id", id);
    }

    public static Revision first() {
        return new Revision(Passwords.randomText(), 1, 0);
    }

    /** 1 or 2 during a replacement, else 3. */
    private int caPhase() {
        return Math.floorMod(caStep - 1, PHASES) + 1;
    }

    /** The step of the next phase, of the present one again, or of the previous one. */
    public int stepOfPhase(int phase) {
        int step = phase == 1 && !replacesCa() ? caStep + 1 : caStep + phase - caPhase();
        if (step < 1 || step > caStep + 1) {
            throw new CtlException(
                    "phase "
                            + (caPhase() % PHASES + 1)
                            + " comes first. See docs/tasks/tls.md#replace-the-cas");
        }
        return step;
    }

    boolean replacesCa() {
        return caPhase() != PHASES;
    }

    /** The generation of the CAs that sign, from 1. */
    int signingCa() {
        return (caStep + 1) / PHASES + 1;
    }

    List<Integer> trustedCas() {
        int oldest = caStep / PHASES + 1;
        return replacesCa() ? List.of(oldest, oldest + 1) : List.of(oldest);
    }
}
