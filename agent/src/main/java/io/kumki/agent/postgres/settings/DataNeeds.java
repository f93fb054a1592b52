package io.kumki.agent.postgres.settings;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.dcs.cluster.LenientValues;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lowest settings with which a server starts on its data. Data from a backup or from another
 * machine can need more than this member's configuration gives. Calls block.
 */
public final class DataNeeds {

    private static final Logger LOG = LoggerFactory.getLogger(DataNeeds.class);

    private static final long USUAL_SEGMENT_MEGABYTES = 16;

    private DataNeeds() {}

    /**
     * Further arguments for {@code postgres}, which raise the settings that are too low.
     *
     * @param arguments those that the server would otherwise get
     */
    public static List<String> raised(PgPrograms programs, Path data, List<String> arguments)
            throws IOException {
        List<String> raised = new ArrayList<>();
        for (Map.Entry<String, Long> need : of(programs, data).entrySet()) {
            String configured =
                    Programs.run(programs.call("postgres", "-C", need.getKey()).plus(arguments))
                            .stdout()
                            .strip();
            // without an answer the files have an error, which the start reports
            if (LenientValues.integer(configured).orElse(Long.MAX_VALUE) < need.getValue()) {
                LOG.atWarn()
                        .addKeyValue("key", need.getKey())
                        .addKeyValue("value", configured)
                        .addKeyValue("needed", need.getValue())
                        .log(
                                "a parameter is too low for this data, so it is raised for this start; raise it in the configuration too");
                raised.add("--" + need.getKey() + "=" + need.getValue());
            }
        }
        return raised;
    }

    /** In each setting's own unit. Usual data has no entry, so its start runs no other program. */
    private static SortedMap<String, Long> of(PgPrograms programs, Path data) throws IOException {
        SortedMap<String, Long> needs = new TreeMap<>();
        long segment =
                ControlFile.exists(data)
                        ? ControlFile.read(programs, data).number("Bytes per WAL segment") >> 20
                        : 0;
        if (segment > USUAL_SEGMENT_MEGABYTES) {
            needs.put("min_wal_size", 2 * segment);
            needs.put("max_wal_size", 2 * segment);
        }
        long prepared = ClusterLinks.entries(data.resolve("pg_twophase")).size();
        if (prepared > 0) {
            needs.put("max_prepared_transactions", prepared);
        }
        return needs;
    }
}
