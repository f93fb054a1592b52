package io.kumki.agent.config.source;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.kumki.dcs.json.ConfigSize;
import io.kumki.dcs.json.JsonText;
import io.kumki.dcs.json.JsonTrees;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The copy of the dynamic configuration in the data directory, {@code patroni.dynamic.json}: used
 * before the store has answered, and by a leader to restore a store that lost it. No trouble with
 * it is fatal: callers log an exception's message and go on. Blocks; one writer.
 */
public final class DynamicConfigCache {

    /** The name that all managers of this wire format share. */
    public static final String FILE = "patroni.dynamic.json";

    private static final Path DRAFT = Path.of(FILE + ".new");

    private static final long MAX_BYTES = 4 << 20;

    private final Path dataDir;

    public DynamicConfigCache(Path dataDir) {
        this.dataDir = dataDir;
    }

    /**
     * The copy; empty if there is none.
     *
     * @throws IOException if it can't be read or holds no JSON object; the message names the file
     */
    public Optional<Map<String, @Nullable Object>> read() throws IOException {
        Path file = dataDir.resolve(FILE);
        try {
            if (Files.size(file) > MAX_BYTES) {
                throw new IOException(file + " is ignored: larger than " + MAX_BYTES + " bytes");
            }
            String text = Files.readString(file);
            Optional<String> tooLarge = ConfigSize.problem(text);
            if (tooLarge.isPresent()) {
                throw new IOException(file + " is ignored: " + tooLarge.get());
            }
            return text.strip().equals("null")
                    ? Optional.empty()
                    : Optional.of(JsonTrees.object(text));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (JsonProcessingException e) {
            throw new IOException(
                    file + " is ignored because it isn't a JSON object: " + e.getOriginalMessage(),
                    e);
        }
    }

    /**
     * Replaces the copy as a whole, durably. A directory without a database gets none, because it
     * must stay empty for a base backup. All steps use one open directory, because a restore can
     * exchange the data directory at any time.
     *
     * @return whether it was written
     * @throws IOException the old copy is still there
     */
    public boolean write(Map<String, ?> values) throws IOException {
        try (DirectoryStream<Path> opened = Files.newDirectoryStream(dataDir)) {
            var directory = (SecureDirectoryStream<Path>) opened;
            directory.newByteChannel(Path.of("PG_VERSION"), Set.of(READ)).close();
            replaceIn(directory, json(values));
            return true;
        } catch (NoSuchFileException | NotDirectoryException _) {
            return false;
        } catch (FileSystemException e) {
            throw new IOException(dataDir.resolve(FILE) + " can't be written: " + e, e);
        }
    }

    private static void replaceIn(SecureDirectoryStream<Path> directory, String text)
            throws IOException {
        boolean group =
                directory
                        .getFileAttributeView(PosixFileAttributeView.class)
                        .readAttributes()
                        .permissions()
                        .contains(PosixFilePermission.GROUP_READ);
        var mode = PosixFilePermissions.fromString(group ? "rw-r-----" : "rw-------");
        deleteDraft(directory); // of an agent that was killed meanwhile
        try {
            try (var file =
                    (FileChannel)
                            directory.newByteChannel(
                                    DRAFT,
                                    Set.of(CREATE_NEW, WRITE),
                                    PosixFilePermissions.asFileAttribute(mode))) {
                ByteBuffer content = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
                while (content.hasRemaining()) {
                    file.write(content);
                }
                file.force(true);
            }
            directory
                    .getFileAttributeView(DRAFT, PosixFileAttributeView.class)
                    .setPermissions(mode);
            directory.move(DRAFT, directory, Path.of(FILE));
        } finally {
            deleteDraft(directory);
        }
        try (var itself = (FileChannel) directory.newByteChannel(Path.of("."), Set.of(READ))) {
            itself.force(true);
        }
    }

    private static void deleteDraft(SecureDirectoryStream<Path> directory) throws IOException {
        try {
            directory.deleteFile(DRAFT);
        } catch (NoSuchFileException _) {
            // there is usually none
        }
    }

    private String json(Map<String, ?> values) throws IOException {
        try {
            return JsonText.write(values);
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    dataDir.resolve(FILE) + " can't be written: " + e.getMessage(), e);
        }
    }
}
