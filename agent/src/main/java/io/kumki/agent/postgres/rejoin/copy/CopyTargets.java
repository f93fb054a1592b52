package io.kumki.agent.postgres.rejoin.copy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.rejoin.data.CopyLog;
import io.kumki.agent.postgres.rejoin.data.OutsidePlaces;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The targets of pg_basebackup outside the data directory. The copy gets its own subdirectory in
 * each, because pg_basebackup requires an empty one. The target itself may be a mount point, or
 * hold the old data.
 *
 * @param tablespaces the place here by the location at the source
 * @param wal empty if the WAL is to be in the data directory
 * @param others what the operator configured for pg_basebackup besides
 */
record CopyTargets(SortedMap<String, Path> tablespaces, Optional<Path> wal, List<String> others) {

    private static final String MAPPING = "--tablespace-mapping=";
    private static final String WAL = "--waldir=";

    CopyTargets {
        tablespaces = Collections.unmodifiableSortedMap(new TreeMap<>(tablespaces));
        others = List.copyOf(others);
    }

    /**
     * @param old the links of the data directory that the copy replaces. WAL on a separate volume
     *     stays there
     * @param locations of the tablespaces at the source; empty if they are unknown
     * @param options of pg_basebackup, as configured
     */
    static CopyTargets of(
            ClusterLinks old, Optional<List<String>> locations, List<String> options) {
        SortedMap<String, Path> mapping = mapping(options);
        SortedMap<String, Path> tablespaces = new TreeMap<>();
        for (String location : locations.orElse(List.of())) {
            tablespaces.put(location, mapping.getOrDefault(location, Path.of(location)));
        }
        if (locations.isEmpty()) {
            tablespaces.putAll(mapping);
            for (Path location : old.tablespaces().values()) {
                if (!mapping.containsValue(location)) {
                    tablespaces.putIfAbsent(location.toString(), location);
                }
            }
        }
        Optional<Path> configured =
                options.stream()
                        .filter(option -> option.startsWith(WAL))
                        .map(option -> Path.of(option.substring(WAL.length())))
                        .reduce((_, last) -> last);
        return new CopyTargets(
                tablespaces,
                configured.or(old::wal),
                options.stream()
                        .filter(option -> !option.startsWith(WAL) && !option.startsWith(MAPPING))
                        .toList());
    }

    /** As configured: an equals sign in a name has a backslash before it. */
    static SortedMap<String, Path> mapping(List<String> options) {
        SortedMap<String, Path> mapping = new TreeMap<>();
        for (String option : options) {
            if (option.startsWith(MAPPING)) {
                String[] pair = option.substring(MAPPING.length()).split("(?<!\\\\)=", 2);
                if (pair.length == 2) {
                    mapping.putIfAbsent(plain(pair[0]), Path.of(plain(pair[1])));
                }
            }
        }
        return mapping;
    }

    private static String plain(String name) {
        return name.replace("\\=", "=");
    }

    private static String escaped(Object name) {
        return name.toString().replace("=", "\\=");
    }

    /** For pg_basebackup. */
    List<String> arguments() {
        List<String> arguments = new ArrayList<>(others);
        wal.ifPresent(place -> arguments.add(WAL + place.resolve(CopyLog.STAGING)));
        tablespaces.forEach((location, place) ->
                arguments.add(
                        MAPPING
                                + escaped(location)
                                + "="
                                + escaped(place.resolve(CopyLog.STAGING))));
        return arguments;
    }

    /** The directories that the copy fills outside of the data directory. */
    List<Path> staging() {
        List<Path> directories = new ArrayList<>();
        wal.ifPresent(place -> directories.add(place.resolve(CopyLog.STAGING)));
        tablespaces.values().forEach(place -> directories.add(place.resolve(CopyLog.STAGING)));
        return directories;
    }

    /**
     * Entries at the copy's target that the old data directory doesn't link to. They are leftovers
     * of this member, which the copy replaces.
     *
     * @throws IOException if it may be another cluster's
     */
    List<Path> strays(PostgresConfig config, ClusterLinks old, int major) throws IOException {
        List<Path> strays = new ArrayList<>();
        if (wal.isPresent() && !reached(wal.get(), old.wal().stream().toList())) {
            strays.addAll(own(config, wal.get(), ClusterLinks.walEntries(wal.get())));
        }
        for (Path place : tablespaces.values()) {
            if (!reached(place, old.tablespaces().values())) {
                strays.addAll(own(config, place, ClusterLinks.tablespaceEntries(major, place)));
            }
        }
        return strays;
    }

    private static List<Path> own(PostgresConfig config, Path place, List<Path> entries)
            throws IOException {
        List<Path> foreign = OutsidePlaces.foreign(config, place, entries);
        if (!foreign.isEmpty()) {
            throw new IOException(
                    foreign.getFirst()
                            + " isn't known to be this member's, so nothing is copied there."
                            + " It may belong to a data directory that was moved or isn't mounted."
                            + " Remove it if no cluster uses it, or configure another place"
                            + " (postgresql.basebackup: waldir, tablespace-mapping)");
        }
        return entries;
    }

    private static boolean reached(Path place, Collection<Path> linked) throws IOException {
        return Files.isDirectory(place) && linked.contains(place.toRealPath());
    }
}
