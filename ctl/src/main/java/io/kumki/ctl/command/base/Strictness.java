package io.kumki.ctl.command.base;

import io.kumki.ctl.rest.ApiAnswer;
import picocli.CommandLine.Option;

/**
 * The option {@code --strict}. Without it, a member's refusal gives the exit code 0, as in
 * patronictl.
 */
public final class Strictness {
    @Option(names = "--strict", description = "exit with 1 unless the members accept the request")
    private boolean strict;

    private boolean refused;

    /** Notes whether the answer is a refusal, and returns it. */
    public ApiAnswer check(ApiAnswer answer) {
        refused |= answer.status() >= 300;
        return answer;
    }

    /** Notes that no member has confirmed the request. */
    public void unconfirmed() {
        refused = true;
    }

    public boolean refused() {
        return refused;
    }

    public int exitCode(int otherwise) {
        return strict && refused ? CtlCommand.FAILED : otherwise;
    }
}
