package io.kumki.ctl.command;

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
                        .with("storage", StorageCommand::new),
                new Group("Look at a cluster")
                        .with("list", ListCommand::new)
                        .with("topology", TopologyCommand::new)
                        .with("why", WhyCommand::new)
                        .with("doctor", DoctorCommand::new)
                        .with("rehearse", RehearseCommand::new)
                        .with("events", EventsCommand::new)
                        .with("history", HistoryCommand::new)
                        .with("version", VersionCommand::new),
                new Group("Change the leader")
                        .with("switchover", SwitchoverCommand::new)
                        .with("failover", FailoverCommand::new)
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
