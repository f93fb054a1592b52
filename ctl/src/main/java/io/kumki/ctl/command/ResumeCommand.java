package io.kumki.ctl.command;

import picocli.CommandLine.Command;

/** Ends maintenance mode. */
@Command(name = "resume", description = "Leave maintenance mode.")
final class ResumeCommand extends PauseSwitch {

    @Override
    boolean pausing() {
        return false;
    }
}
