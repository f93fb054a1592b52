package io.kumki.agent.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.programs.PgPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds WAL that is missing after the newest backup, for example because archiving was off for a
 * while. It compares only names.
 */
final class ArchiveGap {

    private static final int NAME_LENGTH = 24;
    private static final long DIRECTORY_BYTES = 1L << 32;

    private ArchiveGap() {}

    /** The first missing segment in the first repository. It blocks, and runs on the primary. */
    static Optional<String> find(PgBackRest tool, JsonNode stanza, String label)
            throws IOException {
        JsonNode backup =
                stanza.path("backup")
                        .valueStream()
                        .filter(one -> one.path("label").asText().equals(label))
                        .findFirst()
                        .orElseThrow();
        JsonNode archive =
                stanza.path("archive")
                        .valueStream()
                        .filter(one -> one.path("database").equals(backup.path("database")))
                        .findFirst()
                        .orElseGet(MissingNode::getInstance);
        String first = backup.at("/archive/stop").asText();
        String last = archive.path("max").asText();
        // a new timeline makes a backup due anyway
        if (first.length() != NAME_LENGTH || !last.startsWith(first.substring(0, 8))) {
            return Optional.empty();
        }
        Path data = tool.postgres().files().dataDir();
        long perDirectory =
                DIRECTORY_BYTES
                        / ControlFile.read(new PgPrograms(tool.postgres()::files), data)
                                .number("Bytes per WAL segment");
        Set<String> listed = Set.of();
        for (String name = next(first, perDirectory);
                name.compareTo(last) < 0;
                name = next(name, perDirectory)) {
            if (listed.contains(name)) {
                continue;
            }
            // parallel uploads end in any order
            if (Files.exists(data.resolve("pg_wal/archive_status/" + name + ".ready"))) {
                return Optional.empty();
            }
            listed =
                    tool.archivedFiles(archive, name.substring(0, 16)).stream()
                            .filter(file -> file.indexOf('-') == NAME_LENGTH)
                            .map(file -> file.substring(0, NAME_LENGTH))
                            .collect(Collectors.toSet());
            if (!listed.contains(name)) {
                return Optional.of(name);
            }
        }
        return Optional.empty();
    }

    static String next(String segment, long perDirectory) {
        long number =
                Long.parseLong(segment, 8, 16, 16) * perDirectory
                        + Long.parseLong(segment, 16, NAME_LENGTH, 16)
                        + 1;
        return "%s%08X%08X"
                .formatted(segment.substring(0, 8), number / perDirectory, number % perDirectory);
    }
}
