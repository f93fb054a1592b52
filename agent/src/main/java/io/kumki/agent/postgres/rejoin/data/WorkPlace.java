package io.kumki.agent.postgres.rejoin.data;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The directory in which work on a data directory began. A volume may be mounted over it later, or
 * an operator may restore a backup there: what then is at the same path isn't what the work made,
 * and must never be removed for it.
 *
 * @param device of the directory, or of its parent if there was none yet
 * @param inode 0 if there was no directory yet
 * @param system identifier of the cluster that the work created; empty if it has made none yet
 */
public record WorkPlace(long device, long inode, Optional<String> system) {

    private static final String DEVICE = "device";
    private static final String INODE = "inode";
    private static final String SYSTEM = "system";

    /** What a path leads to now, compared with where the work began. */
    public enum Now {
        /** The same directory. */
        SAME,
        /** One that the work may have made itself, on the same device. */
        REPLACED,
        /** One on another device. */
        OTHER,
        /** Device numbers may change when a machine boots: perhaps the same. */
        UNCLEAR
    }

    /** Where work begins now. */
    public static WorkPlace of(Path dataDir) throws IOException {
        Path absolute = dataDir.toAbsolutePath();
        if (Files.isDirectory(absolute)) {
            return new WorkPlace(
                    number(absolute, DEVICE), number(absolute, INODE), Optional.empty());
        }
        Path parent = absolute.getParent();
        while (parent != null && !Files.isDirectory(parent)) {
            parent = parent.getParent();
        }
        return new WorkPlace(parent == null ? 0 : number(parent, DEVICE), 0, Optional.empty());
    }

    /**
     * After the work's program has ended: notes the cluster that it made, and the directory if that
     * is new too. Whatever else is there by now isn't the work's.
     */
    public WorkPlace afterwards(Path dataDir) throws IOException {
        WorkPlace found = of(dataDir);
        boolean createdHere = inode == 0 && found.device == device && !holdsOlderCluster(dataDir);
        return createdHere || now(dataDir) == Now.SAME
                ? new WorkPlace(found.device, found.inode, systemIdentifier(dataDir))
                : this;
    }

    public Now now(Path dataDir) throws IOException {
        WorkPlace found = of(dataDir);
        if (found.device == device) {
            return found.inode == inode ? Now.SAME : Now.REPLACED;
        }
        return found.inode == inode ? Now.UNCLEAR : Now.OTHER;
    }

    /**
     * Before the work removes what it made.
     *
     * @throws IOException if another directory is there by now
     */
    public void mustBe(Path dataDir) throws IOException {
        if (now(dataDir) != Now.SAME) {
            throw changed(dataDir);
        }
    }

    /**
     * Like {@link #mustBe}, for a replica method, which may create the directory itself.
     *
     * @throws IOException if the device differs, a cluster has replaced the original directory, or
     *     the cluster is older than the work
     */
    public void mustBeOrBeNew(Path dataDir) throws IOException {
        WorkPlace found = of(dataDir);
        boolean foreign =
                inode == 0
                        ? holdsOlderCluster(dataDir)
                        : found.inode != inode && hasControlFile(dataDir);
        if (found.device != device || foreign) {
            throw changed(dataDir);
        }
    }

    /**
     * Whether the directory or its control file predates the marker beside it, as after a bind
     * mount or {@code mv}. Copy programs can't set these two times. Also true without a marker.
     *
     * <p>Creating the directory in advance would give it a known inode, but a command such as
     * {@code cp -a BACKUP DATADIR} would then copy into a subdirectory.
     */
    private static boolean holdsOlderCluster(Path dataDir) throws IOException {
        if (!hasControlFile(dataDir)) {
            return false;
        }
        Path marker = UnfinishedMarker.beside(dataDir);
        if (!Files.exists(marker)) {
            return true;
        }
        FileTime began = changeTime(marker);
        BasicFileAttributes directory = Files.readAttributes(dataDir, BasicFileAttributes.class);
        // Java returns the modification time if the file system has no creation time
        boolean known = !directory.creationTime().equals(directory.lastModifiedTime());
        return known && directory.creationTime().compareTo(began) < 0
                || changeTime(dataDir.resolve("global/pg_control")).compareTo(began) < 0;
    }

    /** Also advances when a marker is written again with the same content. */
    private static FileTime changeTime(Path file) throws IOException {
        return (FileTime) Files.getAttribute(file, "unix:ctime");
    }

    private static IOException changed(Path dataDir) {
        return new IOException(
                dataDir
                        + " was replaced after the work began, perhaps because a volume was mounted;"
                        + " nothing in it is changed");
    }

    /** Also true if the file is incomplete, or if its absence can't be confirmed. */
    public static boolean hasControlFile(Path dataDir) {
        return !Files.notExists(dataDir.resolve("global").resolve("pg_control"));
    }

    /** Whether what is there may be removed: only what the work made, and no other cluster. */
    boolean madeAll(Path dataDir) throws IOException {
        Optional<String> found = systemIdentifier(dataDir);
        boolean ours = found.isPresent() && found.equals(system);
        return switch (now(dataDir)) {
            case SAME -> found.isEmpty() || ours;
            case UNCLEAR -> ours;
            case REPLACED, OTHER -> false;
        };
    }

    /** Lines for a marker. */
    String text() {
        return DEVICE
                + "="
                + device
                + "\n"
                + INODE
                + "="
                + inode
                + "\n"
                + system.map(identifier -> SYSTEM + "=" + identifier + "\n").orElse("");
    }

    /** Reads a marker; empty if it has no such lines, as in earlier versions. */
    static Optional<WorkPlace> parse(String text) {
        Map<String, String> values =
                text.lines()
                        .map(line -> line.split("=", 2))
                        .filter(pair -> pair.length == 2)
                        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (_, b) -> b));
        String device = values.getOrDefault(DEVICE, "");
        String inode = values.getOrDefault(INODE, "");
        return device.matches("-?\\d{1,19}") && inode.matches("-?\\d{1,19}")
                ? Optional.of(
                        new WorkPlace(
                                Long.parseLong(device),
                                Long.parseLong(inode),
                                Optional.ofNullable(values.get(SYSTEM))))
                : Optional.empty();
    }

    /**
     * The cluster in a data directory: {@code pg_control} begins with its identifier, in all
     * versions.
     *
     * @return empty if there is no such file
     */
    public static Optional<String> systemIdentifier(Path dataDir) throws IOException {
        byte[] bytes = new byte[Long.BYTES];
        try (InputStream file =
                        Files.newInputStream(dataDir.resolve("global").resolve("pg_control"));
                DataInputStream data = new DataInputStream(file)) {
            data.readFully(bytes);
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
        long identifier = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder()).getLong();
        return Optional.of(Long.toUnsignedString(identifier));
    }

    private static long number(Path directory, String what) throws IOException {
        Object value = Files.getAttribute(directory, what.equals(DEVICE) ? "unix:dev" : "unix:ino");
        return ((Number) value).longValue();
    }
}
