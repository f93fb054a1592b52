package io.kumki.ctl.command.operate;

import picocli.CommandLine.Command;

/** Ends maintenance mode. */
@Command(name = "resume", description = "Leave maintenance mode.")
public final class ResumeCommand extends PauseSwitch {

    @Override
    protected boolean pausing() {
        return false;
    }
}
