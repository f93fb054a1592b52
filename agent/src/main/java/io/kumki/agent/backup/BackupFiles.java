package io.kumki.agent.backup;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Checks that the files of one backup exist. {@code pgbackrest info} reads only an index, which
 * outlives them.
 *
 * <p>It lists the directories of the backup and of those that it builds on, and looks there for
 * each file of its manifest. It compares only names; a verification reads the contents. Calls
 * block.
 *
 * @param stanza as {@code pgbackrest info} prints it
 */
public record BackupFiles(PgBackRest tool, JsonNode stanza, String label, int repository) {

    private static final String MANIFEST = "backup.manifest";
    private static final Pattern ENDING = Pattern.compile("\\.(bz2|gz|lz4|zst|pgbi)$");
    private static final Pattern BUNDLE = Pattern.compile("\"bni\":(\\d+)");
    private static final Pattern REFERENCE = Pattern.compile("\"reference\":\"([^\"]+)\"");
    private static final Pattern EMPTY = Pattern.compile("\"size\":0[,}]");

    /** Where a file of the data directory is stored, without the ending of its compression. */
    record Place(String label, String name) {}

    /** The first thing that a restore would miss, including the WAL from the backup's time. */
    public Optional<String> missing() throws IOException {
        Optional<String> file = missingFile();
        return file.isPresent()
                ? file
                : ArchiveGap.within(tool, stanza, entry())
                        .map(segment -> "the WAL segment " + segment);
    }

    Optional<String> missingFile() throws IOException {
        long[] own = listing(label);
        Optional<String> manifest =
                Stream.of(MANIFEST, MANIFEST + ".copy").filter(name -> has(own, name)).findFirst();
        if (manifest.isEmpty()) {
            return Optional.of("the file " + path(label) + "/" + MANIFEST);
        }
        Map<String, long[]> listings = new LinkedHashMap<>(Map.of(label, own));
        for (JsonNode earlier : entry().path("reference")) {
            long[] names = listing(earlier.asText());
            if (names.length == 0) {
                return Optional.of("the directory " + path(earlier.asText()));
            }
            listings.put(earlier.asText(), names);
        }
        return tool.lines(
                List.of("repo-get", "--repo=" + repository, path(label) + "/" + manifest.get()),
                lines ->
                        places(lines, label)
                                .filter(place ->
                                        !has(
                                                listings.getOrDefault(place.label(), new long[0]),
                                                place.name()))
                                .findFirst()
                                .map(place ->
                                        "the file " + path(place.label()) + "/" + place.name()));
    }

    /** A restore creates an empty file without reading it. */
    static Stream<Place> places(Stream<String> manifest, String label) {
        return manifest.dropWhile(line -> !line.equals("[target:file]"))
                .skip(1)
                .takeWhile(line -> !line.startsWith("["))
                .filter(line -> line.contains("={") && !EMPTY.matcher(line).find())
                .map(line -> {
                    int end = line.lastIndexOf("={");
                    Matcher reference = REFERENCE.matcher(line);
                    Matcher bundle = BUNDLE.matcher(line);
                    return new Place(
                            reference.find(end) ? reference.group(1) : label,
                            bundle.find(end)
                                    ? "bundle/" + bundle.group(1)
                                    : line.substring(0, end));
                });
    }

    /** Sorted hashes, because the names of a million files wouldn't fit into the agent's heap. */
    private long[] listing(String backup) throws IOException {
        return tool.lines(
                List.of(
                        "repo-ls",
                        "--repo=" + repository,
                        "--recurse",
                        "--sort=none",
                        path(backup)),
                names -> names.mapToLong(BackupFiles::hash).sorted().toArray());
    }

    private static boolean has(long[] listing, String name) {
        // a file of the data directory may itself have such an ending
        return Stream.of(name, name + ".gz")
                .anyMatch(stored -> Arrays.binarySearch(listing, hash(stored)) >= 0);
    }

    private static long hash(String stored) {
        String name = ENDING.matcher(stored).replaceFirst("");
        CRC32 checksum = new CRC32();
        checksum.update(name.getBytes(StandardCharsets.UTF_8));
        return checksum.getValue() << Integer.SIZE | Integer.toUnsignedLong(name.hashCode());
    }

    private JsonNode entry() {
        return stanza.path("backup")
                .valueStream()
                .filter(one -> one.path("label").asText().equals(label))
                .filter(one -> one.at("/database/repo-key").asInt(1) == repository)
                .findFirst()
                .orElseThrow();
    }

    private String path(String backup) {
        return "backup/" + tool.settings().stanza() + "/" + backup;
    }
}
