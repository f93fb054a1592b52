package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.StorageNote;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers in etcd that the cluster had backups, and where. An empty mount point then isn't taken
 * for a new repository, so PostgreSQL keeps its WAL. A configuration that names another place is
 * the operator's choice, and needs no further step. Calls block.
 */
public record RepositoryMemory(OperatorStore store) {

    /** The beginning of the error for a repository that has vanished. */
    public static final String VANISHED =
            "the cluster's backups have vanished from their repository";

    /** What to do then. */
    public static final String REMEDY =
            "Mount or repair it. If it is lost for good, run kumkictl backup run --new-repository";

    private static final Logger LOG = LoggerFactory.getLogger(RepositoryMemory.class);

    private static final List<String> PLACE =
            List.of("type", "host", "s3-bucket", "gcs-bucket", "azure-container", "path");

    /** pgBackRest's statuses for a stanza without its directory, and without its files. */
    private static final List<Integer> ABSENT = List.of(1, 3);

    /** Call it before the stanza is created. */
    void requirePresent(PgBackRest tool) throws IOException {
        JsonNode stanza = tool.stanza();
        JsonNode first = stanza.path("repo").isEmpty() ? stanza : stanza.at("/repo/0");
        if (ABSENT.contains(first.at("/status/code").asInt())) {
            String place = place(tool);
            if (note().read().equals(Optional.of(place))) {
                throw new IOException(
                        VANISHED + " (" + place + "), so PostgreSQL keeps its WAL. " + REMEDY);
            }
        }
    }

    /**
     * Call it when the repository has a backup. After a failure, the next look at the repository
     * tries again.
     */
    void remember(PgBackRest tool) {
        try {
            note().keep(place(tool));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("can't record where the cluster has its backups");
        }
    }

    private static String place(PgBackRest tool) throws IOException {
        StringBuilder place = new StringBuilder("stanza=" + tool.settings().stanza());
        for (String option : PLACE) {
            ConfiguredRetention.currentIn(tool.help("info", "repo-" + option))
                    .ifPresent(value -> place.append(' ').append(option).append('=').append(value));
        }
        return place.toString();
    }

    private StorageNote note() {
        return new StorageNote(store, "repository");
    }
}
