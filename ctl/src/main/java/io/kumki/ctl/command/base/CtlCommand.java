package io.kumki.ctl.command.base;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.MemberTable;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Kumkictl;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** What all commands share; a command returns the exit code. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields
public abstract class CtlCommand implements Callable<Integer> {

    public static final int DONE = 0;
    public static final int FAILED = 1;
    public static final String STANDARD_INPUT = "-";

    @Spec private CommandSpec spec;

    @Option(names = "--help", usageHelp = true, description = "show this help")
    @SuppressWarnings("UnusedVariable") // picocli acts on it
    private boolean help;

    public Session session() {
        return ((Kumkictl) spec.root().userObject()).session();
    }

    protected CommandLine rootCommand() {
        return spec.root().commandLine();
    }

    /** An error in the command line: exit code 2. */
    protected ParameterException wrongUsage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    public Console console() {
        return session().console();
    }

    public void print(String line) {
        console().print(line);
    }

    /** The name given, else the configuration's {@code scope}. */
    protected String clusterName(@Nullable String given) {
        if (given != null) {
            return given;
        }
        return session()
                .config()
                .scope()
                .orElseThrow(() -> wrongUsage("Missing argument 'CLUSTER_NAME'."));
    }

    protected ClusterAccess open(String name, OptionalInt ofGroup) {
        return session().open(name, ofGroup);
    }

    protected void printMembers(ClusterAccess cluster, ClusterView view) {
        printMembers(cluster, Groups.of(cluster.group().orElse(0), view));
    }

    protected void printMembers(ClusterAccess cluster, Groups groups) {
        print(MemberTable.pretty(cluster, groups));
    }

    /** Reads a cluster that must exist. */
    public static Groups existing(ClusterAccess cluster) {
        Groups groups = cluster.readGroups();
        if (!groups.exists()) {
            throw new CtlException(
                    "etcd has no cluster "
                            + cluster.name()
                            + (cluster.group().isPresent()
                                    ? " with a group " + cluster.group().getAsInt()
                                    : "")
                            + ". kumkictl list --all shows the clusters that it has");
        }
        return groups;
    }

    /** Now, with five digits of fraction: the start of result lines. */
    protected String now() {
        return Timestamps.fiveDigits(session().clock());
    }

    public static ClusterSettings settings(ClusterView view) {
        return Groups.settings(view);
    }

    /** The result line of a request that a member refused. */
    public static String failed(String what, ApiAnswer answer) {
        return "Failed: %s, status code=%d, (%s)".formatted(what, answer.status(), answer.body());
    }

    /** The content of the file that an option names, cut off after {@code maxCharacters}. */
    protected String readFile(String option, String file, int maxCharacters) {
        if (file.equals(STANDARD_INPUT)) {
            return console().read(maxCharacters);
        }
        try (Reader reader = Files.newBufferedReader(Path.of(file))) {
            return Console.read(reader, maxCharacters);
        } catch (CharacterCodingException _) {
            throw wrongUsage(
                    "Invalid value for '%s': '%s' is not UTF-8 text: save it as UTF-8"
                            .formatted(option, file));
        } catch (IOException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "Invalid value for '%s': '%s': cannot be read (%s)"
                            .formatted(option, file, e.getClass().getSimpleName()),
                    e);
        }
    }
}
