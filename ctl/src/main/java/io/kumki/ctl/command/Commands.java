package io.kumki.ctl.command;

import io.kumki.ctl.command.configure.EditConfigCommand;
import io.kumki.ctl.command.configure.ShowConfigCommand;
import io.kumki.ctl.command.data.BackupCommand;
import io.kumki.ctl.command.data.CitusCommand;
import io.kumki.ctl.command.data.DumpCommand;
import io.kumki.ctl.command.data.RestoreCommand;
import io.kumki.ctl.command.data.UpgradeCommand;
import io.kumki.ctl.command.inspect.DoctorCommand;
import io.kumki.ctl.command.inspect.DsnCommand;
import io.kumki.ctl.command.inspect.EventsCommand;
import io.kumki.ctl.command.inspect.HistoryCommand;
import io.kumki.ctl.command.inspect.ListCommand;
import io.kumki.ctl.command.inspect.QueryCommand;
import io.kumki.ctl.command.inspect.RehearseCommand;
import io.kumki.ctl.command.inspect.TopologyCommand;
import io.kumki.ctl.command.inspect.VersionCommand;
import io.kumki.ctl.command.inspect.WaitCommand;
import io.kumki.ctl.command.inspect.WhyCommand;
import io.kumki.ctl.command.machines.ApplicationCommand;
import io.kumki.ctl.command.machines.CertificatesCommand;
import io.kumki.ctl.command.machines.InitCommand;
import io.kumki.ctl.command.machines.InstallCommand;
import io.kumki.ctl.command.machines.MachineCommand;
import io.kumki.ctl.command.machines.PasswordsCommand;
import io.kumki.ctl.command.machines.StorageCommand;
import io.kumki.ctl.command.machines.SurviveCommand;
import io.kumki.ctl.command.machines.UninstallCommand;
import io.kumki.ctl.command.operate.DemoteClusterCommand;
import io.kumki.ctl.command.operate.FailoverCommand;
import io.kumki.ctl.command.operate.FlushCommand;
import io.kumki.ctl.command.operate.ForgetCommand;
import io.kumki.ctl.command.operate.PauseCommand;
import io.kumki.ctl.command.operate.PromoteClusterCommand;
import io.kumki.ctl.command.operate.ReconnectCommand;
import io.kumki.ctl.command.operate.ReinitCommand;
import io.kumki.ctl.command.operate.ReloadCommand;
import io.kumki.ctl.command.operate.RemoveCommand;
import io.kumki.ctl.command.operate.RestartCommand;
import io.kumki.ctl.command.operate.ResumeCommand;
import io.kumki.ctl.command.operate.SwitchoverCommand;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import picocli.CommandLine.Help;

/** All commands by name, in the groups of the help text. */
public final class Commands {

    private record Group(String title, Map<String, Supplier<Object>> commands) {
        Group(String title) {
            this(title, new LinkedHashMap<>());
        }

        Group with(String name, Supplier<Object> command) {
            commands.put(name, command);
            return this;
        }
    }

    private Commands() {}

    private static List<Group> groups() {
        return List.of(
                new Group("Set up")
                        .with("init", InitCommand::new)
                        .with("install", InstallCommand::new)
                        .with("machine", MachineCommand::new)
                        .with("certificates", CertificatesCommand::new)
                        .with("storage", StorageCommand::new)
                        .with("uninstall", UninstallCommand::new),
                new Group("Look at a cluster")
                        .with("list", ListCommand::new)
                        .with("topology", TopologyCommand::new)
                        .with("why", WhyCommand::new)
                        .with("doctor", DoctorCommand::new)
                        .with("rehearse", RehearseCommand::new)
                        .with("events", EventsCommand::new)
                        .with("history", HistoryCommand::new)
                        .with("version", VersionCommand::new)
                        .with("help", HelpCommand::new),
                new Group("Change the leader")
                        .with("switchover", SwitchoverCommand::new)
                        .with("failover", FailoverCommand::new)
                        .with("survive", SurviveCommand::new)
                        .with("flush", FlushCommand::new),
                new Group("Maintain")
                        .with("pause", PauseCommand::new)
                        .with("resume", ResumeCommand::new)
                        .with("reload", ReloadCommand::new)
                        .with("restart", RestartCommand::new)
                        .with("reinit", ReinitCommand::new)
                        .with("reconnect", ReconnectCommand::new)
                        .with("upgrade", UpgradeCommand::new)
                        .with("forget", ForgetCommand::new)
                        .with("remove", RemoveCommand::new),
                new Group("Configure")
                        .with("show-config", ShowConfigCommand::new)
                        .with("edit-config", EditConfigCommand::new)
                        .with("passwords", PasswordsCommand::new)
                        .with("application", ApplicationCommand::new),
                new Group("Back up and restore")
                        .with("backup", BackupCommand::new)
                        .with("dump", DumpCommand::new)
                        .with("restore", RestoreCommand::new),
                new Group("For scripts")
                        .with("wait", WaitCommand::new)
                        .with("query", QueryCommand::new)
                        .with("dsn", DsnCommand::new),
                new Group("Standby clusters and Citus")
                        .with("demote-cluster", DemoteClusterCommand::new)
                        .with("promote-cluster", PromoteClusterCommand::new)
                        .with("citus", CitusCommand::new));
    }

    /** In the order of the help text; each is created on demand. */
    public static Map<String, Supplier<Object>> all() {
        Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
        groups().forEach(group -> commands.putAll(group.commands()));
        return commands;
    }

    /** The loaded commands under their groups' titles. */
    public static String inGroups(Help help) {
        StringBuilder text = new StringBuilder();
        for (Group group : groups()) {
            Map<String, Help> commands = new LinkedHashMap<>(help.subcommands());
            commands.keySet().retainAll(group.commands().keySet());
            if (!commands.isEmpty()) {
                text.append('\n')
                        .append(group.title())
                        .append(":\n")
                        .append(help.commandList(commands));
            }
        }
        return text.toString();
    }
}
