package io.kumki.agent.features.upgrade;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.programs.ProgramCall;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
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
 * sizes may differ from the primary's.
 *
 * <p>Millions of names don't fit into the agent's heap. So the linked files of both directories go
 * into a list on disk, where sorting by inode puts each new name after its old one. Blocks.
 */
final class BundleWriter {
    /**
     * The last entry. Each line has a relation's new path, its old path, and its least number of
     * segments.
     */
    static final String LINKS = "links";

    private static final Pattern RELATION = Pattern.compile("\\d+");
    private static final int BUFFER_BYTES = 1 << 16;
    private static final String OLD = "a";
    private static final String NEW = "b";

    private final UpgradeShelf shelf;
    private final OutputStream bundle;

    private BundleWriter(UpgradeShelf shelf, OutputStream bundle) {
        this.shelf = shelf;
        this.bundle = bundle;
    }

    /**
     * A ZIP entry without the directory at the end, for which a stream remembers all entries.
     * {@link BundleReader} doesn't read the directory.
     */
    private final class Entry extends ZipOutputStream {
        Entry(String name) throws IOException {
            super(bundle);
            setLevel(Deflater.BEST_SPEED);
            putNextEntry(new ZipEntry(name));
        }

        @Override
        public void close() throws IOException {
            try {
                closeEntry();
            } finally {
                def.end();
            }
        }
    }

    @FunctionalInterface
    private interface Visitor {
        void visit(Path path) throws IOException;
    }

    static void write(UpgradeShelf shelf, SecretKey key)
            throws IOException, GeneralSecurityException {
        Cipher cipher = TransferKeys.stream(Cipher.ENCRYPT_MODE, key);
        Path list = shelf.shelf().resolve("inodes");
        try (OutputStream out =
                new BufferedOutputStream(
                        new CipherOutputStream(Files.newOutputStream(shelf.bundle()), cipher),
                        BUFFER_BYTES)) {
            BundleWriter writer = new BundleWriter(shelf, out);
            try (Writer inodes = Files.newBufferedWriter(list)) {
                walk(shelf.live(), path -> writer.listOld(path, inodes));
                walk(shelf.next(), path -> writer.add(path, inodes));
            }
            Sandbox.run(
                    "sort",
                    ProgramCall.of(
                                    List.of(
                                            "sort",
                                            "-S32M",
                                            "-T" + shelf.shelf(),
                                            "-o" + list,
                                            list.toString()))
                            .inEnglish()
                            .idleAtMost(Duration.ofMinutes(5)));
            writer.addLinks(list);
        }
        Files.delete(list);
    }

    static String digest(Path bundle) throws IOException, GeneralSecurityException {
        try (DigestInputStream in =
                new DigestInputStream(
                        Files.newInputStream(bundle), MessageDigest.getInstance("SHA-256"))) {
            in.transferTo(OutputStream.nullOutputStream());
            return HexFormat.of().formatHex(in.getMessageDigest().digest());
        }
    }

    private void listOld(Path path, Writer inodes) throws IOException {
        if (isRelation(path) && isLinked(path)) {
            inodes.write(inode(path) + " " + OLD + " " + shelf.live().relativize(path) + "\n");
        }
    }

    private void add(Path path, Writer inodes) throws IOException {
        String name = shelf.next().relativize(path).toString();
        if (name.startsWith("pg_replslot/") || Files.isSymbolicLink(path)) {
            return;
        }
        if (Files.isDirectory(path)) {
            new Entry(name + "/").close();
        } else if (!isLinked(path)) {
            try (Entry entry = new Entry(name)) {
                Files.copy(path, entry);
            }
        } else if (isRelation(path) && !isUnlogged(path)) {
            inodes.write(inode(path) + " " + NEW + " " + name + "\n");
        }
    }

    private void addLinks(Path sorted) throws IOException {
        try (BufferedReader lines = Files.newBufferedReader(sorted);
                Entry entry = new Entry(LINKS)) {
            String[] old = {""};
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] words = line.split(" ", 3);
                if (words[1].equals(OLD)) {
                    old = words;
                    continue;
                }
                Path path = shelf.next().resolve(words[2]);
                if (!old[0].equals(words[0])) {
                    throw new IOException(path + " is a link to a file outside the old data");
                }
                entry.write(
                        (words[2] + " " + old[2] + " " + leastSegments(path) + "\n")
                                .getBytes(StandardCharsets.UTF_8));
            }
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

    private static String inode(Path file) throws IOException {
        Map<String, Object> identity = Files.readAttributes(file, "unix:dev,ino");
        return identity.get("dev") + ":" + identity.get("ino");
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
