package io.kumki.agent.features.backup.verify;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.restapi.BackupControl.Stored;
import java.io.IOException;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a verification must restore. Pure.
 *
 * @param lastSegment the newest WAL segment in the archive, or the backup's own last one if the
 *     archive lacks that
 */
record Subject(Stored backup, int repository, String lastSegment) {

    /**
     * The newest backup in the first repository, if it belongs to this cluster.
     *
     * @param stanza as {@code pgbackrest info} prints it
     */
    static Optional<Subject> newest(JsonNode stanza, String systemIdentifier) throws IOException {
        int repository = stanza.at("/repo/0/key").asInt();
        Optional<Stored> newest =
                PgBackRest.list(stanza).stream()
                        .filter(backup -> backup.timeline() > 0)
                        .reduce((_, later) -> later);
        if (newest.isEmpty()) {
            return Optional.empty();
        }
        JsonNode entry =
                stanza.path("backup")
                        .valueStream()
                        .filter(backup -> backup.at("/database/repo-key").asInt() == repository)
                        .filter(backup ->
                                backup.path("label").asText().equals(newest.get().label()))
                        .findFirst()
                        .orElseThrow();
        JsonNode database = entry.path("database");
        boolean ours =
                stanza.path("db")
                        .valueStream()
                        .anyMatch(db ->
                                db.path("id").equals(database.path("id"))
                                        && db.path("repo-key").asInt() == repository
                                        && db.path("system-id").asText().equals(systemIdentifier));
        if (!ours) {
            return Optional.empty();
        }
        Stream<JsonNode> archived =
                stanza.path("archive")
                        .valueStream()
                        .filter(archive -> archive.path("database").equals(database))
                        .map(archive -> archive.path("max"));
        return Stream.concat(archived, Stream.of(entry.at("/archive/stop")))
                .map(JsonNode::asText)
                .filter(WalSegment::isName)
                .max(Comparator.naturalOrder())
                .map(segment -> new Subject(newest.get(), repository, segment));
    }

    int timeline() {
        return WalSegment.parse(lastSegment).timeline();
    }
}
