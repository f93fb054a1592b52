package io.kumki.ctl.setup;

import io.kumki.common.files.AtomicFiles;
import io.kumki.config.YamlReader;
import io.kumki.ctl.console.CtlException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Reads small texts, and writes files with the owners and modes that an installation needs. */
public final class Disk {

    /**
     * The owner and mode of a file. Without a user, it belongs to the caller. With one, its group
     * is {@code postgres}, or {@code etcd} on a witness.
     */
    public record Access(Optional<String> user, String mode) {
        public static final Access PRIVATE = new Access(Optional.empty(), "rw-------");
        public static final Access PUBLIC = new Access(Optional.empty(), "rw-r--r--");
        public static final Access POSTGRES = new Access(Optional.of("postgres"), "rw-------");
        public static final Access WITNESS = new Access(Optional.of("etcd"), "rw-------");
        public static final Access ETCD_AND_POSTGRES = new Access(Optional.of("etcd"), "rw-r-----");
    }

    private Disk() {}

    /** UTF-8, with or without a byte order mark. */
    public static String read(Path file) {
        try {
            if (Files.size(file) > YamlReader.MAX_CHARACTERS) {
                throw new CtlException(
                        file + " is larger than 1 MB, so it isn't the expected file");
            }
            return Files.readString(file).replaceFirst("^\\uFEFF", "");
        } catch (CharacterCodingException e) {
            throw new CtlException(file + " isn't UTF-8 text. Save it as UTF-8", e);
        } catch (IOException e) {
            throw new CtlException("can't read " + file + ": " + reason(e), e);
        }
    }

    /** The cause in words, because some exceptions have only a path as their message. */
    public static String reason(IOException failure) {
        return switch (failure) {
            case NoSuchFileException _ -> "no such file or directory";
            case AccessDeniedException _ -> "permission denied";
            case FileAlreadyExistsException _ -> "a file is in the way";
            case FileSystemException other when other.getReason() != null -> other.getReason();
            default -> String.valueOf(failure.getMessage());
        };
    }

    public static void write(Path file, String text, Access access) throws IOException {
        write(file, text.getBytes(StandardCharsets.UTF_8), access);
    }

    public static void write(Path file, byte[] content, Access access) throws IOException {
        createDirectories(parent(file));
        AtomicFiles.replace(
                file,
                content,
                draft -> {
                    var view = Files.getFileAttributeView(draft, PosixFileAttributeView.class);
                    if (access.user().isPresent()) {
                        UserPrincipalLookupService users =
                                file.getFileSystem().getUserPrincipalLookupService();
                        view.setOwner(users.lookupPrincipalByName(access.user().get()));
                        view.setGroup(
                                users.lookupPrincipalByGroupName(
                                        access.equals(Access.WITNESS) ? "etcd" : "postgres"));
                    }
                    view.setPermissions(PosixFilePermissions.fromString(access.mode()));
                });
    }

    /** Keeps the file's owner and mode, and a link that leads to it. */
    public static void rewrite(Path file, String text) throws IOException {
        var before =
                Files.getFileAttributeView(file, PosixFileAttributeView.class).readAttributes();
        AtomicFiles.replace(
                file.toRealPath(),
                text.getBytes(StandardCharsets.UTF_8),
                draft -> {
                    var view = Files.getFileAttributeView(draft, PosixFileAttributeView.class);
                    view.setOwner(before.owner());
                    view.setGroup(before.group());
                    view.setPermissions(before.permissions());
                });
    }

    /** Creates or switches a symbolic link in one step. */
    public static void link(Path link, Path target) throws IOException {
        Path draft = link.resolveSibling(".kumki-link.new");
        Files.deleteIfExists(draft);
        AtomicFiles.rename(Files.createSymbolicLink(draft, target), link);
    }

    /** All users may enter the new directories, whatever the caller's umask is. */
    public static void createDirectories(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            createDirectories(parent(directory));
            Files.setPosixFilePermissions(
                    Files.createDirectory(directory), PosixFilePermissions.fromString("rwxr-xr-x"));
            AtomicFiles.flush(parent(directory));
        }
    }

    /** A directory's entries, without a file system's own. A missing directory has none. */
    public static List<Path> entries(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry -> !entry.endsWith("lost+found")).sorted().toList();
        }
    }

    /** Keeps other commands out until the result is closed. */
    public static FileChannel lock(Path file) throws IOException {
        FileChannel channel =
                FileChannel.open(
                        file,
                        Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                        PosixFilePermissions.asFileAttribute(
                                PosixFilePermissions.fromString(Access.PRIVATE.mode())));
        if (channel.tryLock() == null) {
            channel.close();
            throw new CtlException(
                    "another kumkictl holds " + file + ". Try again when it has ended");
        }
        return channel;
    }

    private static Path parent(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent());
    }
}
