package io.kumki.ctl.command.inspect;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.Member;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Prints versions. The first line is what version checks of scripts look at: the version of
 * patronictl whose contract is kept.
 */
@Command(name = "version", description = "Show the versions of this client and of members.")
public final class VersionCommand extends ClusterCommand {

    private static final Logger LOG = LoggerFactory.getLogger(VersionCommand.class);

    /** The release whose commands, keys and formats these are. */
    static final String CONTRACT_VERSION = "4.1.4";

    @Parameters(
            arity = "0..*",
            paramLabel = "[CLUSTER_NAME] [MEMBER_NAMES...]",
            hideParamSyntax = true,
            description = "also show the versions of these members")
    private List<String> words = List.of();

    @Option(
            names = {"-a", "--all"},
            description = "also show all members of the configured cluster")
    private boolean all;

    @Override
    public Integer call() {
        print("patronictl version " + CONTRACT_VERSION);
        print(
                "kumkictl version "
                        + Optional.ofNullable(getClass().getPackage().getImplementationVersion())
                                .orElse("(not packaged)"));
        if (words.isEmpty() && !all) {
            return DONE;
        }
        print("");
        Target target = target(words);
        List<String> members = target.members();
        try (ClusterAccess cluster = open(target.cluster(), chosenGroup())) {
            Groups groups = cluster.readGroups();
            warnOfUnknownNames(target, groups);
            groups.members().stream()
                    .filter(m -> members.isEmpty() || members.contains(m.name().value()))
                    .filter(m -> m.addresses().apiUrl().isPresent())
                    .forEach(this::printVersion);
        }
        return DONE;
    }

    /** The exit code stays 0, as with patronictl. */
    private static void warnOfUnknownNames(Target target, Groups groups) {
        if (!groups.exists()) {
            LOG.warn("etcd has no cluster {}", target.cluster());
            return;
        }
        try {
            named(target, groups);
        } catch (CtlException e) {
            LOG.warn("{}", e.getMessage());
        }
    }

    private void printVersion(Member member) {
        try {
            JsonNode status = session().api().get(member, "").json();
            String line =
                    member.name()
                            + ": Patroni "
                            + status.path("patroni").path("version").asText("unknown");
            if (status.path("server_version").isInt()) {
                line += " PostgreSQL " + serverVersion(status.get("server_version").asInt());
            }
            // scripts match the start of the line, which names the Patroni release whose formats it
            // has
            if (status.has("kumki")) {
                line += " (runs Kumki " + status.path("kumki").path("version").asText() + ")";
            }
            print(line);
        } catch (ApiUnreachableException e) {
            print(member.name() + ": failed to get version: " + e.getMessage());
        }
    }

    /** 150020 is 15.20, 90624 is 9.6.24. */
    public static String serverVersion(int number) {
        return number >= 100_000
                ? number / 10_000 + "." + number % 10_000
                : number / 10_000 + "." + number / 100 % 100 + "." + number % 100;
    }
}
