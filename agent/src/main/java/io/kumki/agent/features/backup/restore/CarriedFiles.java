package io.kumki.agent.features.backup.restore;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.EarlierCopyMarker;
import io.kumki.agent.postgres.files.IncludedFiles;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.regex.Pattern;

/** Files that the new data takes over from the data that it replaces. Calls block. */
final class CarriedFiles {

    /** Entries at the top of a data directory that belong to its data or its running server. */
    private static final Pattern NOT_CONFIGURATION =
            Pattern.compile(
                    "PG_VERSION|base|global|pg_[a-z_]+|(postmaster|backup_|tablespace_map|current_logfiles|core|\\.).*|.*\\.(signal|log|new)|kumki\\.(generation.*|unfinished|covered-server)");

    /** Other files in subdirectories may be logs, or the data of an extension. */
    private static final Pattern NESTED = Pattern.compile(".*\\.(conf|crt|key|pem|crl)");

    private CarriedFiles() {}

    /**
     * WAL doesn't contain these files, so old data would bring back old access rules and
     * certificates.
     */
    static void copyConfiguration(Path from, Path to) throws IOException {
        removeOutdatedMarkers(from, to);
        for (Path entry : ClusterLinks.entries(from)) {
            String name = ClusterLinks.name(entry);
            if (NOT_CONFIGURATION.matcher(name).matches()) {
                continue;
            }
            if (Files.isSymbolicLink(entry)) {
                // pgBackRest restores a link as a copy of its target
                DataRemoval.deleteTree(to.resolve(name));
                Files.createSymbolicLink(to.resolve(name), Files.readSymbolicLink(entry));
            } else if (Files.isRegularFile(entry)) {
                copy(entry, to.resolve(name));
            } else if (Files.isDirectory(entry) && Files.isReadable(entry)) {
                copyNested(entry, to.resolve(name));
            }
        }
        copyIncluded(from.toAbsolutePath().normalize(), to);
        EarlierCopyMarker.remove(to); // an operator has chosen the new data
    }

    /**
     * Removes markers that no longer apply, such as the one that let a server run without etcd,
     * before it joined a cluster.
     */
    private static void removeOutdatedMarkers(Path from, Path to) throws IOException {
        for (Path file : ClusterLinks.entries(to)) {
            String name = ClusterLinks.name(file);
            if (name.startsWith("kumki.")
                    && !NOT_CONFIGURATION.matcher(name).matches()
                    && Files.isRegularFile(file)
                    && Files.notExists(from.resolve(name))) {
                Files.delete(file);
            }
        }
    }

    /** The server doesn't start without these, and must not read a file that was removed. */
    private static void copyIncluded(Path from, Path to) throws IOException {
        for (Path path : IncludedFiles.of(IncludedFiles.in(from))) {
            if (!path.startsWith(from)) {
                continue;
            }
            Path copy = to.resolve(from.relativize(path));
            if (Files.isDirectory(path)) {
                DataShelf.create(copy);
                for (Path old : IncludedFiles.in(copy)) {
                    if (Files.notExists(path.resolve(old.getFileName()))) {
                        Files.delete(old);
                    }
                }
            } else {
                DataShelf.create(copy.resolveSibling(".").normalize());
                copy(path, copy);
            }
        }
    }

    private static void copyNested(Path from, Path to) throws IOException {
        for (Path file : ClusterLinks.entries(from)) {
            if (Files.isRegularFile(file) && NESTED.matcher(ClusterLinks.name(file)).matches()) {
                DataShelf.create(to);
                copy(file, to.resolve(ClusterLinks.name(file)));
            }
        }
    }

    /** A promotion skips these timeline numbers, even if the archive lacks them so far. */
    static void copyHistories(Path from, Path to) throws IOException {
        Path status = Files.createDirectories(to.resolve("pg_wal/archive_status"));
        for (Path file : ClusterLinks.entries(from.resolve("pg_wal"))) {
            String name = ClusterLinks.name(file);
            if (name.endsWith(".history") && Files.notExists(status.resolveSibling(name))) {
                AtomicFiles.replace(status.resolve(name + ".ready"), "", AtomicFiles.Access.in(to));
                AtomicFiles.replace(
                        status.resolveSibling(name),
                        ForeignText.read(file),
                        AtomicFiles.Access.in(to));
            }
        }
    }

    static void copy(Path file, Path copy) throws IOException {
        Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING, LinkOption.NOFOLLOW_LINKS);
        if (!Files.isSymbolicLink(copy)) {
            AtomicFiles.flush(copy);
        }
    }
}
