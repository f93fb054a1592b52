package io.kumki.agent.features.upgrade;

import io.kumki.agent.postgres.files.ClusterLinks;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import javax.crypto.Cipher;
import javax.crypto.CipherInputStream;
import javax.crypto.SecretKey;

/**
 * Builds a standby's new directory from a {@link BundleWriter}'s file and from links to its own
 * files. A half-linked server would start, so anything missing is a failure. Blocks.
 */
final class BundleReader {
    /** No part begins with a dot, so a path can't leave the directory. */
    private static final Pattern PATH = Pattern.compile("\\w[\\w.-]*(/\\w[\\w.-]*)*/?");

    private static final List<String> FORKS = List.of("", "_fsm", "_vm");
    private static final int BUFFER_BYTES = 1 << 16;

    private BundleReader() {}

    /**
     * @param progressed called for each file
     * @return the number of linked relations
     */
    static int read(UpgradeShelf shelf, String digest, SecretKey key, Runnable progressed)
            throws IOException, GeneralSecurityException {
        if (!BundleWriter.digest(shelf.bundle()).equals(digest)) {
            throw new IOException(
                    "the files from the leader don't have the digest that etcd shows. Check the network and restapi.connect_address");
        }
        var ofDirectories =
                PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(shelf.live()));
        var ofFiles =
                PosixFilePermissions.asFileAttribute(
                        Files.getPosixFilePermissions(shelf.live().resolve("PG_VERSION")));
        Path tablespaces =
                Files.createDirectories(shelf.next().resolve("pg_tblspc"), ofDirectories);
        for (Path link : ClusterLinks.entries(shelf.live().resolve("pg_tblspc"))) {
            Files.createSymbolicLink(
                    tablespaces.resolve(ClusterLinks.name(link)), link.toRealPath());
        }
        Cipher cipher = TransferKeys.stream(Cipher.DECRYPT_MODE, key);
        try (ZipInputStream zip =
                new ZipInputStream(
                        new CipherInputStream(
                                new BufferedInputStream(
                                        Files.newInputStream(shelf.bundle()), BUFFER_BYTES),
                                cipher))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                progressed.run();
                Path path = inside(shelf.next(), entry.getName());
                if (entry.getName().equals(BundleWriter.LINKS)) {
                    return linkAll(
                            shelf,
                            new BufferedReader(new InputStreamReader(zip, StandardCharsets.UTF_8)),
                            progressed);
                }
                if (!entry.isDirectory()) {
                    try (OutputStream out =
                            new BufferedOutputStream(
                                    Files.newOutputStream(Files.createFile(path, ofFiles)))) {
                        zip.transferTo(out);
                    }
                } else if (!path.equals(tablespaces)) {
                    Files.createDirectory(path, ofDirectories);
                }
            }
        }
        throw new IOException("the files from the leader are incomplete");
    }

    private static int linkAll(UpgradeShelf shelf, BufferedReader lines, Runnable progressed)
            throws IOException {
        int count = 0;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] words = line.split(" ", 3);
            for (String fork : FORKS) {
                link(
                        inside(shelf.next(), words[0] + fork),
                        inside(shelf.live(), words[1] + fork),
                        fork.isEmpty() ? Integer.parseInt(words[2]) : 0);
            }
            count++;
            progressed.run();
        }
        return count;
    }

    private static void link(Path fresh, Path old, int leastSegments) throws IOException {
        for (int segment = 0; ; segment++) {
            String suffix = segment == 0 ? "" : "." + segment;
            Path own = Path.of(old + suffix);
            if (Files.notExists(own)) {
                if (segment < leastSegments) {
                    throw new IOException(
                            own
                                    + " is missing, so this standby is damaged. Give it a new base backup with kumkictl reinit");
                }
                return;
            }
            Files.createLink(Path.of(fresh + suffix), own);
        }
    }

    static Path inside(Path directory, String name) throws IOException {
        if (!PATH.matcher(name).matches()) {
            throw new IOException("the files from the leader have an invalid path: " + name);
        }
        return directory.resolve(name);
    }
}
