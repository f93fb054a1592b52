package io.kumki.ctl.command.machines;

import io.kumki.ctl.setup.SiteLayout;
import io.kumki.dcs.cluster.Site;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code machine} that keep all machines, and change what is where. */
final class PlacementCommands {

    private PlacementCommands() {}

    @Command(
            name = "site",
            description = "Write bundles that give the machines their zones or data centres.")
    static final class SetSites extends SetupCommand.Change {
        @Parameters(
                arity = "1..*",
                paramLabel = "NAME=SITE",
                description = "such as pg-1=zone-a. At first, name all machines")
        private List<String> given = new ArrayList<>();

        @Override
        protected void run() throws IOException {
            Map<String, Site> sites = new TreeMap<>();
            for (String text : given) {
                String[] parts = text.split("=", 2);
                if (parts.length != 2
                        || sites.put(parts[0], SiteLayout.parse(parts[0], parts[1])) != null) {
                    throw wrongUsage("Give each machine once, as NAME=SITE, such as pg-1=zone-a.");
                }
            }
            relocate(layout -> layout.withSites(sites));
            print(INSTALL);
            print(
                    "A member's new site counts when its agent has restarted. The installation prints the command.");
        }
    }

    @Command(
            name = "move-etcd",
            description = "Write bundles that move an etcd server to another member.")
    static final class MoveEtcd extends SetupCommand.Change {
        @Parameters(index = "0", paramLabel = "FROM", description = "the member that runs it")
        private String from = "";

        @Parameters(index = "1", paramLabel = "TO", description = "a member without etcd")
        private String to = "";

        @Option(
                names = "--done",
                description = "only record the move that kumkictl survive has made")
        private boolean done;

        @Override
        protected void run() throws IOException {
            if (done) {
                relocate(layout -> layout.withMovedEtcd(from, to));
                return;
            }
            print(
                    MachineCommand.numbered(
                            relocate(layout -> layout.movingEtcd(from, to)).etcdSteps()));
        }
    }
}
