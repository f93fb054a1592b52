package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ArchiveBacklog;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a member's keys, certificates and server logs while a rewind or a copy replaces its data
 * directory. Calls block.
 *
 * <p>They wait in {@code DATADIR.kumki-own}, because pg_rewind removes every file that its source
 * lacks. Each file appears there atomically, and leaves only for an intact data directory. So they
 * outlast a killed agent, and a failed rewind with the copy after it.
 */
public final class OwnFiles {

    private static final Logger LOG = LoggerFactory.getLogger(OwnFiles.class);

    /** A file that is still being copied. */
    private static final String PART = KumkiFile.PART.text();

    private static final List<String> KEY_SETTINGS =
            List.of("ssl_key_file", "ssl_cert_file", "ssl_ca_file", "ssl_crl_file");

    /** The directories with the cluster's data, of which nothing may be kept. */
    private static final String DATA =
            "base|global|pg_(wal|xact|multixact|subtrans|commit_ts|twophase|tblspc|replslot|logical)";

    /** How the logs are kept. They may be too large to copy. */
    public enum Logs {
        /** By hard links, for work that only renames and deletes. */
        LINKED,
        /** For work that overwrites files. */
        MOVED,
        /** Not at all, because the copy needs their room. */
        DROPPED
    }

    private final PostgresConfig config;
    private final Path dataDir;
    private final Path shelf;

    public OwnFiles(PostgresConfig config) {
        this.config = config;
        this.dataDir = config.files().dataDir().toAbsolutePath().normalize();
        this.shelf = beside(config, KumkiFile.OWN_FILES);
    }

    /** A place outside the data directory. The parent of a mount point often belongs to root. */
    public static Path beside(PostgresConfig config, KumkiFile name) {
        Path dataDir = config.files().dataDir().toAbsolutePath().normalize();
        return Files.isWritable(dataDir.resolveSibling("."))
                ? Path.of(dataDir + name.text())
                : Path.of(config.files().pgpass().toAbsolutePath() + name.text());
    }

    /**
     * Does nothing after interrupted work, which may have left the source's files.
     *
     * @throws IOException if a key can't be kept. For a log, that is only a warning
     */
    public void keep(PgPrograms programs, Logs logs) throws IOException {
        if (!UnfinishedMarker.isWhole(dataDir)) {
            return;
        }
        emptyShelf();
        List<String> keys = new ArrayList<>(List.of("server.key", "server.crt"));
        KEY_SETTINGS.forEach(name -> setting(programs, name).ifPresent(keys::add));
        keys.addAll(filesOfHostNames());
        for (String name : new TreeSet<>(keys)) {
            for (Path key : filesAt(name)) {
                copy(key, onShelf(key));
            }
        }
        if (logs == Logs.DROPPED) {
            return;
        }
        try {
            for (Path log : filesAt(setting(programs, "log_directory").orElse("log"))) {
                linkOrCopy(log, onShelf(log));
                if (logs == Logs.MOVED) {
                    Files.delete(log);
                }
            }
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("directory", shelf)
                    .addKeyValue("error", e.toString())
                    .log(
                            "not all of the server's logs can be kept; set log_directory outside the data directory");
        }
    }

    /**
     * Keeps the WAL that the archive lacks, so that a rewind needn't wait for the archive. Call it
     * after {@link #keep}.
     *
     * @return false if there is no room for it
     */
    public boolean keepUnarchived() throws IOException {
        ArchiveBacklog backlog = new ArchiveBacklog(dataDir);
        if (backlog.ofServer().isEmpty()) {
            return true;
        }
        Path directory = onShelf(dataDir.resolve("pg_wal").resolve(ArchiveBacklog.DIRECTORY));
        return backlog.copyTo(Files.createDirectories(directory));
    }

    /**
     * Returns the kept files if the data directory is intact. After a failure the next start tries
     * again.
     */
    public void putBack() {
        try {
            if (Files.exists(shelf) && UnfinishedMarker.isWhole(dataDir)) {
                emptyShelf();
            }
        } catch (IOException e) {
            LOG.atError()
                    .addKeyValue("directory", shelf)
                    .addKeyValue("error", e.toString())
                    .log(
                            "this member's keys and logs can't be put back; move them into the data directory");
        }
    }

    private void emptyShelf() throws IOException {
        if (!Files.exists(shelf)) {
            return;
        }
        mustBeOurs();
        List<Path> files = filesBelow(shelf);
        files.sort(
                Comparator.comparingLong(
                        file -> file.toFile().length())); // keys first, in case room runs out
        for (Path file : files) {
            Path target = dataDir.resolve(shelf.relativize(file));
            createParents(target);
            if (Files.isSymbolicLink(file)) {
                DataRemoval.deleteTree(target); // the source may have a directory there
            }
            linkOrCopy(file, target);
            Files.delete(file);
        }
        DataRemoval.deleteTree(shelf);
    }

    /** Since PostgreSQL 19, {@code pg_hosts.conf} can name a key for each of the server's names. */
    private List<String> filesOfHostNames() throws IOException {
        String name = config.parameters().getOrDefault("hosts_file", "pg_hosts.conf");
        Path hosts = dataDir.resolve(name);
        if (!Files.isRegularFile(hosts)) {
            return List.of();
        }
        return Stream.concat(
                        Stream.of(name),
                        Files.readAllLines(hosts, StandardCharsets.ISO_8859_1).stream()
                                .map(line -> line.replaceFirst("#.*", "").replace("\"", "").strip())
                                .flatMap(
                                        line -> Stream.of(line.split("\\s+", -1)).skip(1).limit(3)))
                .toList();
    }

    /** Any user could create it in a directory such as {@code /tmp}. */
    private void mustBeOurs() throws IOException {
        if (!Files.getOwner(shelf, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(dataDir))) {
            throw new IOException(shelf + " belongs to another user; remove it");
        }
    }

    private Optional<String> setting(PgPrograms programs, String name) {
        return ServerSettings.value(programs, config, name)
                .or(() -> Optional.ofNullable(config.parameters().get(name)));
    }

    /**
     * The files of a setting that are inside the data directory, or the link that leads out of it.
     */
    private List<Path> filesAt(String setting) throws IOException {
        Path path = dataDir.resolve(setting).normalize();
        Path root = path.startsWith(dataDir) ? dataDir : dataDir.toRealPath();
        if (!path.startsWith(root)
                || path.equals(root)
                || root.relativize(path).getName(0).toString().matches(DATA)) {
            return List.of();
        }
        Path reached = dataDir;
        for (Path name : root.relativize(path)) {
            reached = reached.resolve(name);
            if (Files.isSymbolicLink(reached)) {
                break;
            }
        }
        return filesBelow(reached);
    }

    private static List<Path> filesBelow(Path path) throws IOException {
        List<Path> files = new ArrayList<>();
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : ClusterLinks.entries(path)) {
                files.addAll(filesBelow(entry));
            }
        } else if ((Files.isSymbolicLink(path) || Files.isRegularFile(path))
                && !path.endsWith(PART)) {
            files.add(path);
        }
        return files;
    }

    private Path onShelf(Path file) throws IOException {
        Path target = shelf.resolve(dataDir.relativize(file));
        createParents(target);
        mustBeOurs();
        return target;
    }

    private void createParents(Path file) throws IOException {
        Path parent = Objects.requireNonNull(file.getParent());
        if (!Files.isDirectory(parent)) {
            createParents(parent);
            Files.createDirectory(
                    parent,
                    PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(dataDir)));
            AtomicFiles.flush(parent.resolveSibling("."));
        }
    }

    private static void linkOrCopy(Path from, Path to) throws IOException {
        Path part = to.resolveSibling(PART);
        Files.deleteIfExists(part);
        try {
            Files.createLink(part, from);
        } catch (IOException _) {
            copy(from, to); // it is on another file system
            return;
        }
        install(part, to);
    }

    private static void copy(Path from, Path to) throws IOException {
        Path part = to.resolveSibling(PART);
        Files.copy(
                from,
                part,
                StandardCopyOption.REPLACE_EXISTING,
                StandardCopyOption.COPY_ATTRIBUTES,
                LinkOption.NOFOLLOW_LINKS);
        if (!Files.isSymbolicLink(part)) {
            AtomicFiles.flush(part);
        }
        install(part, to);
    }

    private static void install(Path part, Path to) throws IOException {
        AtomicFiles.renameWithoutFlush(part, to);
        Files.deleteIfExists(part); // a rename does nothing if both are links to one file
        AtomicFiles.flush(to.resolveSibling("."));
    }
}
