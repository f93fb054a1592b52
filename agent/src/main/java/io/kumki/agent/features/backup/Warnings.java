package io.kumki.agent.features.backup;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each warning of pgBackRest once, because every call repeats it. Thread-safe. */
final class Warnings {
    private static final Logger LOG = LoggerFactory.getLogger(Warnings.class);
    private static final Pattern LINE = Pattern.compile("(?m)^(?:[-\\d :.]*P\\d+ +)?WARN: (.*)");

    /** Some warnings name a file or a backup, so new ones keep coming. */
    private static final int MOST_REMEMBERED = 1000;

    /** Like the log, it is one for the whole process. */
    private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

    private Warnings() {}

    /** Logs the new warnings in a program's output. */
    static void logFrom(String output) {
        if (LOGGED.size() > MOST_REMEMBERED) {
            LOGGED.clear();
        }
        for (Matcher line = LINE.matcher(output); line.find(); ) {
            if (LOGGED.add(line.group(1))) {
                LOG.atWarn()
                        .addKeyValue("reason", line.group(1))
                        .log("pgBackRest reports a warning");
            }
        }
    }
}
