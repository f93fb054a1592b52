package io.kumki.ctl.command.operate;

import picocli.CommandLine.Command;

/** Stops automatic failover and everything else the agents do by themselves. */
@Command(name = "pause", description = "Enter maintenance mode: stop automatic failover.")
public final class PauseCommand extends PauseSwitch {

    @Override
    protected boolean pausing() {
        return true;
    }
}
