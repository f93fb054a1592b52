package io.kumki.agent.features.backup.restore;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A backup in the repository from which a restore can start.
 *
 * @param usableFrom the first time that it can restore
 * @param bytes its size when restored
 * @param damaged whether it has pages with wrong checksums
 */
public record BaseBackup(
        String label, int repository, Instant usableFrom, long bytes, boolean damaged) {

    /**
     * The backups from which WAL leads to {@code timeline}, oldest first. That excludes those of
     * data that an earlier restore or undo abandoned.
     *
     * @param stanza as {@code pgbackrest info} prints it
     * @param history the ancestors of {@code timeline}
     */
    public static List<BaseBackup> usable(
            JsonNode stanza, String systemIdentifier, int timeline, TimelineHistory history) {
        return stanza.path("backup")
                .valueStream()
                .filter(backup ->
                        stanza.path("db")
                                .valueStream()
                                .anyMatch(db ->
                                        db.path("id").equals(backup.at("/database/id"))
                                                && db.path("repo-key")
                                                        .equals(backup.at("/database/repo-key"))
                                                && db.path("system-id")
                                                        .asText()
                                                        .equals(systemIdentifier)))
                .filter(backup -> leadsTo(backup, timeline, history))
                .map(backup ->
                        new BaseBackup(
                                backup.path("label").asText(),
                                backup.at("/database/repo-key").asInt(1),
                                // pgBackRest drops the fraction of the second
                                Instant.ofEpochSecond(backup.at("/timestamp/stop").asLong() + 1),
                                backup.at("/info/size").asLong(),
                                backup.path("error").asBoolean()))
                .sorted(Comparator.comparing(BaseBackup::usableFrom))
                .toList();
    }

    private static boolean leadsTo(JsonNode backup, int timeline, TimelineHistory history) {
        String segment = backup.at("/archive/stop").asText();
        if (!WalSegment.isName(segment)) {
            return false;
        }
        int own = WalSegment.parse(segment).timeline();
        // older versions of pgBackRest print no LSN; PostgreSQL then refuses a wrong backup itself
        Lsn end = Lsn.parse(backup.at("/lsn/stop").asText("0/0"));
        return own == timeline
                || history.entries().stream()
                        .anyMatch(entry ->
                                entry.timeline() == own && end.compareTo(entry.switchLsn()) <= 0);
    }

    /**
     * The newest sound one of {@code usable} that ended before {@code target}, or else the newest
     * damaged one.
     */
    public static Optional<BaseBackup> before(Instant target, List<BaseBackup> usable) {
        List<BaseBackup> earlier =
                usable.reversed().stream()
                        .filter(backup -> !backup.usableFrom.isAfter(target))
                        .toList();
        return earlier.stream()
                .filter(backup -> !backup.damaged)
                .findFirst()
                .or(() -> earlier.stream().findFirst());
    }
}
