package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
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

    /**
     * A file of the data directory.
     *
     * @param inBlocks whether it is stored block by block, so that earlier backups may have parts
     *     of it
     * @param label the backup that stores it
     * @param stored its place there, without the ending of its compression
     */
    private record Entry(String name, boolean inBlocks, String label, String stored) {}

    /** The first thing that a restore would miss, including the WAL from the backup's time. */
    public Optional<String> missing() throws IOException {
        Optional<String> file = missingFile();
        return file.isPresent()
                ? file
                : ArchiveGap.within(tool, stanza, entry())
                        .map(segment -> "the WAL segment " + segment);
    }

    /**
     * The first WAL segment after the backup that the archive lacks, although it has later ones.
     */
    public Optional<String> laterGap() throws IOException {
        return ArchiveGap.after(tool, stanza, entry());
    }

    /** Whether only failovers lie between the backup and this timeline, and left no gap. */
    public boolean leadsTo(int timeline) throws IOException {
        return ArchiveGap.precedesFailoversOnly(tool, stanza, label, timeline)
                && ArchiveGap.find(tool, stanza, label, timeline).isEmpty();
    }

    /** Like {@link #missing}, without the WAL. It needs no local data directory. */
    public Optional<String> missingFile() throws IOException {
        Map<String, long[]> listings = new LinkedHashMap<>(Map.of(label, listing(label)));
        List<String> earlier =
                entry().path("reference").valueStream().map(JsonNode::asText).toList();
        for (String backup : earlier) {
            listings.put(backup, listing(backup));
        }
        LongStream.Builder inBlocks = LongStream.builder();
        Optional<String> missing =
                firstMissing(
                        label,
                        listings,
                        file -> {
                            if (file.inBlocks()) {
                                inBlocks.add(hash(file.name()));
                            }
                            return true;
                        });
        long[] spread = inBlocks.build().sorted().toArray();
        for (String backup : earlier) {
            if (missing.isEmpty() && spread.length > 0) {
                missing =
                        firstMissing(
                                backup,
                                listings,
                                file ->
                                        file.inBlocks()
                                                && file.label().equals(backup)
                                                && has(spread, file.name()));
            }
        }
        return missing;
    }

    /** Among the needed files of one backup's manifest. */
    private Optional<String> firstMissing(
            String backup, Map<String, long[]> listings, Predicate<Entry> needed)
            throws IOException {
        Predicate<Entry> exists =
                file -> has(listings.getOrDefault(file.label(), new long[0]), file.stored());
        Optional<String> manifest =
                Stream.of(MANIFEST, MANIFEST + ".copy")
                        .filter(name -> exists.test(new Entry(name, false, backup, name)))
                        .findFirst();
        if (manifest.isEmpty()) {
            return Optional.of("the file " + path(backup) + "/" + MANIFEST);
        }
        return tool.lines(
                List.of("repo-get", "--repo=" + repository, path(backup) + "/" + manifest.get()),
                lines ->
                        entries(lines, backup)
                                .filter(needed.and(exists.negate()))
                                .findFirst()
                                .map(file ->
                                        "the file " + path(file.label()) + "/" + file.stored()));
    }

    /** A restore creates an empty file without reading it. */
    private static Stream<Entry> entries(Stream<String> manifest, String label) {
        return manifest.dropWhile(line -> !line.equals("[target:file]"))
                .skip(1)
                .takeWhile(line -> !line.startsWith("["))
                .filter(line -> line.contains("={") && !EMPTY.matcher(line).find())
                .map(line -> {
                    int end = line.lastIndexOf("={");
                    String name = line.substring(0, end);
                    Matcher reference = REFERENCE.matcher(line);
                    Matcher bundle = BUNDLE.matcher(line);
                    return new Entry(
                            name,
                            line.indexOf("\"bi\":", end) > 0,
                            reference.find(end) ? reference.group(1) : label,
                            bundle.find(end) ? "bundle/" + bundle.group(1) : name);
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
