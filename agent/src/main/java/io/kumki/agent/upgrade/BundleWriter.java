package io.kumki.agent.upgrade;

import io.kumki.agent.postgres.rejoin.data.ClusterLinks;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.DigestInputStream;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javax.crypto.Cipher;
import javax.crypto.CipherOutputStream;
import javax.crypto.SecretKey;

/**
 * Packs what a standby needs to build the same new directory: the files that pg_upgrade wrote, and
 * a list of the relations that it linked. The list names relations, because a standby's forks and
 * sizes may differ from the primary's. Blocks.
 */
final class BundleWriter {
    /**
     * The last entry. Each line has a relation's new path, its old path, and its least number of
     * segments.
     */
    static final String LINKS = "links";

    private static final Pattern RELATION = Pattern.compile("\\d+");
    private static final int BUFFER_BYTES = 1 << 16;
    private final UpgradeShelf shelf;
    private final Map<Object, String> oldByInode = new HashMap<>();
    private final StringBuilder links = new StringBuilder();

    private BundleWriter(UpgradeShelf shelf) {
        this.shelf = shelf;
    }

    @FunctionalInterface
    private interface Visitor {
        void visit(Path path) throws IOException;
    }

    static void write(UpgradeShelf shelf, SecretKey key)
            throws IOException, GeneralSecurityException {
        BundleWriter writer = new BundleWriter(shelf);
        walk(shelf.live(), writer::remember);
        Cipher cipher = TransferKeys.stream(Cipher.ENCRYPT_MODE, key);
        try (ZipOutputStream zip =
                new ZipOutputStream(
                        new BufferedOutputStream(
                                new CipherOutputStream(
                                        Files.newOutputStream(shelf.bundle()), cipher),
                                BUFFER_BYTES))) {
            zip.setLevel(Deflater.BEST_SPEED);
            walk(shelf.next(), path -> writer.add(zip, path));
            zip.putNextEntry(new ZipEntry(LINKS));
            zip.write(writer.links.toString().getBytes(StandardCharsets.UTF_8));
        }
    }

    static String digest(Path bundle) throws IOException, GeneralSecurityException {
        try (DigestInputStream in =
                new DigestInputStream(
                        Files.newInputStream(bundle), MessageDigest.getInstance("SHA-256"))) {
            in.transferTo(OutputStream.nullOutputStream());
            return HexFormat.of().formatHex(in.getMessageDigest().digest());
        }
    }

    private void remember(Path path) throws IOException {
        if (isRelation(path) && isLinked(path)) {
            oldByInode.put(inode(path), shelf.live().relativize(path).toString());
        }
    }

    private void add(ZipOutputStream zip, Path path) throws IOException {
        String name = shelf.next().relativize(path).toString();
        if (name.startsWith("pg_replslot/") || Files.isSymbolicLink(path)) {
            return;
        }
        if (Files.isDirectory(path)) {
            zip.putNextEntry(new ZipEntry(name + "/"));
        } else if (!isLinked(path)) {
            zip.putNextEntry(new ZipEntry(name));
            Files.copy(path, zip);
        } else if (isRelation(path) && !isUnlogged(path)) {
            String old = oldByInode.get(inode(path));
            if (old == null) {
                throw new IOException(path + " is a link to a file outside the old data");
            }
            links.append(name)
                    .append(' ')
                    .append(old)
                    .append(' ')
                    .append(leastSegments(path))
                    .append('\n');
        }
    }

    /** The last segment may hold only empty pages, which WAL doesn't carry to a standby. */
    private static int leastSegments(Path relation) {
        int last = 0;
        while (Path.of(relation + "." + (last + 1)).toFile().length() > 0) {
            last++;
        }
        return Math.max(1, last);
    }

    private static boolean isRelation(Path path) {
        return RELATION.matcher(ClusterLinks.name(path)).matches() && Files.isRegularFile(path);
    }

    private static boolean isUnlogged(Path relation) {
        return Files.exists(Path.of(relation + "_init"));
    }

    private static boolean isLinked(Path file) throws IOException {
        return (Integer) Files.getAttribute(file, "unix:nlink") > 1;
    }

    private static Object inode(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    /** In a tablespace, it visits only the directory of the data's version. */
    private static void walk(Path data, Visitor visitor) throws IOException {
        List<Path> roots =
                new ArrayList<>(
                        ClusterLinks.entries(data).stream().filter(UpgradeShelf::isData).toList());
        for (Path link : ClusterLinks.entries(data.resolve("pg_tblspc"))) {
            roots.addAll(ClusterLinks.tablespaceEntries(data, link));
        }
        for (Path root : roots) {
            try (Stream<Path> tree = Files.walk(root)) {
                for (Iterator<Path> paths = tree.iterator(); paths.hasNext(); ) {
                    visitor.visit(paths.next());
                }
            }
        }
    }
}
