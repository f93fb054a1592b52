package io.kumki.common.files;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;

/**
 * Replaces whole files so that a reader sees the old or the new content and a crash leaves one of
 * the two.
 */
public final class AtomicFiles {

    /** The mode for a new directory that only its owner may enter. */
    public static final FileAttribute<?> PRIVATE_DIRECTORY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    /** The permissions of the file. */
    public enum Access {
        /** 0600. */
        OWNER("rw-------"),
        /** 0640, for data directories with group access. */
        GROUP("rw-r-----");

        private final String mode;

        Access(String mode) {
            this.mode = mode;
        }

        private Set<PosixFilePermission> permissions() {
            return PosixFilePermissions.fromString(mode);
        }

        /**
         * The mode for files in this data directory. They get group access if the directory has it.
         */
        public static Access in(Path dataDir) throws IOException {
            return Files.isDirectory(dataDir)
                            && Files.getPosixFilePermissions(dataDir)
                                    .contains(PosixFilePermission.GROUP_READ)
                    ? GROUP
                    : OWNER;
        }
    }

    /** Sets the owner and the mode of a new file, before the file gets its name. */
    @FunctionalInterface
    public interface Ownership {
        void giveTo(Path draft) throws IOException;
    }

    private AtomicFiles() {}

    /**
     * A symbolic link is kept, and its target is replaced.
     *
     * @param content written as UTF-8; see {@link ForeignText}
     * @return whether anything was written; a file with that content already is left alone
     */
    public static boolean replace(Path file, String content, Access access) throws IOException {
        byte[] bytes = ForeignText.encode(content);
        Path target = Files.isSymbolicLink(file) ? file.toRealPath() : file.toAbsolutePath();
        if (Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)
                && Files.size(target) == bytes.length
                && Arrays.equals(Files.readAllBytes(target), bytes)) {
            // Even the same mode gives the file a new change time, so it would look edited.
            if (!Files.getPosixFilePermissions(target).equals(access.permissions())) {
                Files.setPosixFilePermissions(target, access.permissions());
            }
            return false;
        }
        replace(target, bytes, draft -> Files.setPosixFilePermissions(draft, access.permissions()));
        return true;
    }

    /**
     * Writes a private draft beside the file, and renames it. This replaces a symbolic link itself.
     */
    public static void replace(Path file, byte[] content, Ownership ownership) throws IOException {
        Path draft = Files.createTempFile(file.resolveSibling("."), ".kumki-", ".new");
        replace(file, draft, content, ownership);
    }

    /** Uses an empty draft that the caller has created. */
    public static void replace(Path file, Path draft, byte[] content, Ownership ownership)
            throws IOException {
        try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
            Channels.newOutputStream(channel).write(content);
            ownership.giveTo(draft);
            channel.force(true);
            renameWithoutFlush(draft, file);
        } finally {
            Files.deleteIfExists(draft);
        }
        flush(file.resolveSibling("."));
    }

    /** For a file that has one writer, and needn't survive a crash of the machine. */
    public static void replaceWithoutFlush(Path file, String content) throws IOException {
        renameWithoutFlush(
                Files.writeString(file.resolveSibling(file.getFileName() + ".new"), content), file);
    }

    /**
     * Renames a file or a directory in one step that survives a crash. It replaces a file, and
     * never copies to another volume.
     */
    public static void rename(Path from, Path to) throws IOException {
        renameWithoutFlush(from, to);
        flush(to.resolveSibling("."));
        if (!Objects.equals(from.getParent(), to.getParent())) {
            flush(from.resolveSibling("."));
        }
    }

    /**
     * For a file that needn't survive a crash of the machine, or a caller that flushes several
     * renames together.
     */
    public static Path renameWithoutFlush(Path from, Path to) throws IOException {
        return Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Makes a file's content, or the list of a directory's entries, survive a crash. */
    public static void flush(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
    }
}
