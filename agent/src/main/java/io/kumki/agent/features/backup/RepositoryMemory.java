package io.kumki.agent.features.backup;

import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.StorageNote;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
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

    private static final String LIST = " repositories=";

    private static final List<String> PLACE =
            List.of("type", "host", "s3-bucket", "gcs-bucket", "azure-container", "path");

    /** pgBackRest's statuses for a stanza without its directory, and without its files. */
    private static final List<Integer> ABSENT = List.of(1, 3);

    /** Call it before the stanza is created, because pgBackRest creates it in all repositories. */
    void requirePresent(PgBackRest tool) throws IOException {
        List<String> absent = repositories(tool, ABSENT::contains);
        if (absent.isEmpty()) {
            return;
        }
        String place = place(tool);
        List<String> had =
                note().read()
                        .filter(text -> text.startsWith(place + LIST))
                        .map(text ->
                                List.of(text.substring((place + LIST).length()).split(",", -1)))
                        .orElse(List.of());
        Optional<String> lost = absent.stream().filter(had::contains).findFirst();
        if (lost.isPresent()) {
            throw new IOException(
                    VANISHED
                            + " ("
                            + (lost.get().equals(had.getFirst()) ? place : lost.get())
                            + "), so PostgreSQL keeps its WAL. "
                            + REMEDY);
        }
    }

    /**
     * Call it when the repository has a backup. After a failure, the next look at the repository
     * tries again.
     */
    void remember(PgBackRest tool) {
        try {
            note().keep(place(tool) + LIST + String.join(",", repositories(tool, _ -> true)));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("can't record where the cluster has its backups");
        }
    }

    /** The configured ones whose stanza has such a status, as in {@code repo1}. */
    private static List<String> repositories(PgBackRest tool, IntPredicate status)
            throws IOException {
        return tool.stanza()
                .path("repo")
                .valueStream()
                .filter(one -> status.test(one.at("/status/code").asInt()))
                .map(one -> "repo" + one.path("key").asInt())
                .toList();
    }

    /**
     * Of the first repository. Older versions of pgBackRest don't show the options of the others.
     */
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
