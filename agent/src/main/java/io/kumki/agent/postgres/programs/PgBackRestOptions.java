package io.kumki.agent.postgres.programs;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps a user's pgBackRest options from changing what the agent's own calls do. The options for
 * the repository, its retention and the speed still apply, and the real server's calls get all.
 */
public final class PgBackRestOptions {

    /**
     * These choose what a command does, or what it prints. No file can set them, but a variable
     * can, and no argument resets it. With {@code set}, each expiry would delete that backup.
     */
    private static final Pattern OF_ONE_COMMAND =
            Pattern.compile(
                    "PGBACKREST_(SET|TYPE|TARGET.*|REPO|REPO_TARGET_TIME|DRY_RUN|FORCE|ONLINE|OLDEST|ARCHIVE_EXPIRE_BEFORE|OUTPUT|DETAIL_LEVEL|REPORT|FILTER|RECURSE|SORT|RAW|IGNORE_MISSING)");

    /**
     * Above a limit, pgBackRest drops a segment and reports success. With any limit, it fails
     * unless the file is in a WAL directory whose marked files all exist.
     */
    public static final String NO_QUEUE_LIMIT = "--reset-archive-push-queue-max";

    private static final Pattern PROGRAM = Pattern.compile("\\bpgbackrest ");
    private static final Pattern QUEUE_ARGUMENT =
            Pattern.compile(
                    " (--archive-(async(=y)?|(push-)?queue-max[= ]\\w+)|"
                            + NO_QUEUE_LIMIT
                            + ")(?= |$)");

    private PgBackRestOptions() {}

    /**
     * For a program that is pgBackRest or may run it. A variable overrides the configuration file,
     * and a command that lacks the option ignores it.
     */
    public static ProgramCall fixed(ProgramCall call) {
        List<String> removals =
                Stream.concat(
                                System.getenv().keySet().stream(),
                                call.environment().keySet().stream())
                        .filter(OF_ONE_COMMAND.asMatchPredicate())
                        .map(name -> "--unset=" + name)
                        .toList();
        return (removals.isEmpty()
                        ? call
                        : call.withCommand(List.of("env")).plus(removals).plus(call.command()))
                // the queue belongs to the real server, and takes only the files that it has marked
                .with("PGBACKREST_ARCHIVE_ASYNC", "n")
                // the agent reads the warnings and errors
                .with("PGBACKREST_LOG_LEVEL_CONSOLE", "off")
                .with("PGBACKREST_LOG_LEVEL_STDERR", "warn");
    }

    /** A shell command without pgBackRest's queue and its limit. Any other stays as it is. */
    public static String withoutQueue(String command) {
        return PROGRAM.matcher(command).find()
                ? QUEUE_ARGUMENT
                        .matcher(command)
                        .replaceAll("")
                        .replace(" archive-push ", " " + NO_QUEUE_LIMIT + " archive-push ")
                : command;
    }
}
