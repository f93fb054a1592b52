package io.kumki.ctl.command;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/** All commands by name. */
public final class Commands {

    private Commands() {}

    /** In the order of the help text; each is created on demand. */
    public static Map<String, Supplier<Object>> all() {
        Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
        commands.put("list", ListCommand::new);
        commands.put("topology", TopologyCommand::new);
        commands.put("why", WhyCommand::new);
        commands.put("doctor", DoctorCommand::new);
        commands.put("rehearse", RehearseCommand::new);
        commands.put("events", EventsCommand::new);
        commands.put("history", HistoryCommand::new);
        commands.put("switchover", SwitchoverCommand::new);
        commands.put("failover", FailoverCommand::new);
        commands.put("pause", PauseCommand::new);
        commands.put("resume", ResumeCommand::new);
        commands.put("show-config", ShowConfigCommand::new);
        commands.put("edit-config", EditConfigCommand::new);
        commands.put("reload", ReloadCommand::new);
        commands.put("restart", RestartCommand::new);
        commands.put("reinit", ReinitCommand::new);
        commands.put("reconnect", ReconnectCommand::new);
        commands.put("backup", BackupCommand::new);
        commands.put("dump", DumpCommand::new);
        commands.put("restore", RestoreCommand::new);
        commands.put("upgrade", UpgradeCommand::new);
        commands.put("passwords", PasswordsCommand::new);
        commands.put("flush", FlushCommand::new);
        commands.put("wait", WaitCommand::new);
        commands.put("query", QueryCommand::new);
        commands.put("dsn", DsnCommand::new);
        commands.put("version", VersionCommand::new);
        commands.put("remove", RemoveCommand::new);
        commands.put("demote-cluster", DemoteClusterCommand::new);
        commands.put("promote-cluster", PromoteClusterCommand::new);
        commands.put("citus", CitusCommand::new);
        return commands;
    }
}
