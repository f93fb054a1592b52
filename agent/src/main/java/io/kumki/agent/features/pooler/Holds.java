package io.kumki.agent.features.pooler;

import io.kumki.common.files.AtomicFiles;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Why clients are held, and until when on the loop's clock. A file on tmpfs passes this to the next
 * agent. On the loop's context.
 */
final class Holds {

    /** Ends when a member serves as the primary. */
    static final String FOR_PRIMARY = "primary";

    /** Holds the standby port, and ends when the local server is back. */
    static final String FOR_LOCAL_SERVER = "local";

    private static final String PROCEDURE = "procedure-";

    private final SortedMap<String, Long> deadlines = new TreeMap<>();
    private final Path file;
    private final Problems problems;

    Holds(Path file, Problems problems) {
        this.file = file;
        this.problems = problems;
        if (Files.exists(file)) {
            problems.attempt(
                    "holds",
                    () -> {
                        for (String line : Files.readAllLines(file)) {
                            String[] words = line.split(" ", 2);
                            deadlines.put(words[0], Long.valueOf(words[1]));
                        }
                    });
        }
    }

    /** The name of a hold that only its procedure ends. It holds both ports. */
    static String ofProcedure(String id) {
        return PROCEDURE + URLEncoder.encode(id, StandardCharsets.UTF_8);
    }

    boolean has(String name) {
        return deadlines.containsKey(name);
    }

    boolean byProcedure() {
        return deadlines.keySet().stream().anyMatch(name -> name.startsWith(PROCEDURE));
    }

    /** The latest deadline of this hold and those of procedures; zero without any. */
    long untilNanos(String name) {
        return deadlines.entrySet().stream()
                .filter(hold -> hold.getKey().equals(name) || hold.getKey().startsWith(PROCEDURE))
                .mapToLong(Map.Entry::getValue)
                .max()
                .orElse(0);
    }

    void put(String name, long untilNanos) {
        deadlines.put(name, untilNanos);
        save();
    }

    void remove(String name) {
        if (deadlines.remove(name) != null) {
            save();
        }
    }

    /** Returns whether a hold has run out. */
    boolean expire(long nowNanos) {
        boolean any = deadlines.values().removeIf(until -> nowNanos - until >= 0);
        if (any) {
            save();
        }
        return any;
    }

    private void save() {
        problems.attempt(
                "holds",
                () -> {
                    Files.createDirectories(file.getParent());
                    AtomicFiles.replaceWithoutFlush(
                            file,
                            deadlines.entrySet().stream()
                                    .map(hold -> hold.getKey() + " " + hold.getValue() + "\n")
                                    .collect(Collectors.joining()));
                });
    }
}
