package io.kumki.agent.features.backup.recover;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.FromBackup;
import io.kumki.agent.config.source.DynamicConfigCache;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.RecoverySettings;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import io.kumki.dcs.cluster.StandbySection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes from a restored backup what was true only for the member that it was taken on. Calls
 * block.
 */
record RestoredFiles(Path data) {

    private static final Logger LOG = LoggerFactory.getLogger(RestoredFiles.class);

    private static final List<KumkiFile> MARKERS =
            List.of(
                    KumkiFile.UNFINISHED,
                    KumkiFile.FIRST_START,
                    KumkiFile.PROMOTING,
                    KumkiFile.GENERATION,
                    KumkiFile.SINGLE,
                    KumkiFile.SURVIVOR,
                    KumkiFile.NEW_COPY,
                    KumkiFile.REPLACED_DATA,
                    KumkiFile.FROM_BACKUP);

    private static final Set<String> OF_SOURCE =
            Set.of("archive_mode", "archive_command", "archive_library", ConfigFiles.SYNC_NAMES);

    private static final String WAL_OPTION = "--waldir=";

    /**
     * Removes the agent's markers and generated files, and all settings for archiving and recovery.
     */
    void forgetSource(String configBaseName) throws IOException {
        DataDirectories.removeSourceMarkers(data);
        for (Path entry : ClusterLinks.entries(data)) {
            if (MARKERS.stream()
                    .map(KumkiFile::text)
                    .anyMatch(ClusterLinks.name(entry)::startsWith)) {
                DataRemoval.deleteTree(entry);
            }
        }
        for (KumkiFile original : List.of(KumkiFile.OPEN_ACCESS, KumkiFile.SAVED_ACCESS)) {
            if (Files.exists(data.resolve(original.text()))) {
                AtomicFiles.rename(data.resolve(original.text()), data.resolve("pg_hba.conf"));
            }
        }
        // a start that fails would fall back to this copy of the source's settings
        Files.deleteIfExists(data.resolve(configBaseName + ".conf.backup"));
        List<Path> configuration;
        try (Stream<Path> found =
                Files.find(
                        data,
                        Integer.MAX_VALUE,
                        (file, kind) ->
                                kind.isRegularFile()
                                        && (file.toString().endsWith(".conf")
                                                || file.toString().endsWith(".conf.backup")))) {
            configuration = found.toList();
        }
        for (Path file : configuration) {
            removeSettings(file);
        }
    }

    private void removeSettings(Path file) throws IOException {
        List<String> lines = ForeignText.read(file).lines().toList();
        if (lines.stream().anyMatch(RestoredFiles::isOfSource)) {
            AtomicFiles.replace(
                    file,
                    lines.stream()
                            .map(line ->
                                    isOfSource(line) ? "# of the backup's source: " + line : line)
                            .collect(Collectors.joining("\n", "", "\n")),
                    AtomicFiles.Access.in(data));
        }
    }

    private static boolean isOfSource(String line) {
        SortedMap<String, String> setting = new TreeMap<>();
        GeneratedConf.parse(line, setting);
        return setting.keySet().stream()
                .anyMatch(
                        name -> OF_SOURCE.contains(name) || RecoverySettings.NAMES.contains(name));
    }

    /**
     * What a recovery keeps. In maintenance mode no standby would be created, and a standby cluster
     * would take no writes.
     */
    Optional<Map<String, @Nullable Object>> takeDynamicConfiguration(FromBackup from)
            throws IOException {
        DynamicConfigCache cache = new DynamicConfigCache(data);
        Map<String, @Nullable Object> values = from.isClone() ? new LinkedHashMap<>() : read(cache);
        values.remove("pause");
        values.remove(StandbySection.KEY);
        if (values.isEmpty()) {
            Files.deleteIfExists(data.resolve(DynamicConfigCache.FILE));
            return Optional.empty();
        }
        cache.write(values);
        LOG.info(
                "the backup's dynamic configuration replaces bootstrap.dcs; repeat the changes that you made after that backup");
        return Optional.of(values);
    }

    private static Map<String, @Nullable Object> read(DynamicConfigCache cache) {
        try {
            return new LinkedHashMap<>(
                    cache.read()
                            .orElseThrow(
                                    () -> new IOException("it has no " + DynamicConfigCache.FILE)));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "the backup's dynamic configuration can't be read, so bootstrap.dcs applies");
            return new LinkedHashMap<>();
        }
    }

    /**
     * Where initdb would put the WAL. Fails if that directory holds WAL, which may be the last copy
     * of some commits.
     */
    static Optional<Path> emptyWalDirectory(BootstrapConfig bootstrap) throws IOException {
        Optional<Path> wal =
                bootstrap.initdbOptions().reversed().stream()
                        .filter(option -> option.startsWith(WAL_OPTION))
                        .findFirst()
                        .map(option -> Path.of(option.substring(WAL_OPTION.length())));
        if (wal.isPresent() && !ClusterLinks.walEntries(wal.get()).isEmpty()) {
            throw new IOException(
                    wal.get()
                            + " holds WAL, perhaps with commits that the archive lacks; move its content to a safe place");
        }
        return wal;
    }

    void linkWal(Path directory) throws IOException {
        Files.createDirectories(directory, AtomicFiles.PRIVATE_DIRECTORY);
        DataRemoval.deleteTree(data.resolve("pg_wal"));
        Files.createSymbolicLink(data.resolve("pg_wal"), directory);
    }
}
