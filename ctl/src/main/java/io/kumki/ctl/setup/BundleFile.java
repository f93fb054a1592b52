package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/**
 * A bundle as a zip file. It has values instead of finished files, and a fixed list of entries. So
 * it can't choose where a file goes, or bring a command.
 */
public final class BundleFile {

    private static final String MACHINE = "machine";
    private static final int MAX_ENTRY_BYTES = 1 << 20;
    private static final List<String> ENTRIES =
            Stream.of(
                            List.of(
                                    MACHINE,
                                    DescriptionFile.NAME,
                                    Passwords.FILE,
                                    StorageOptions.FILE),
                            Credentials.Names.NODE.all(),
                            Credentials.Names.ETCD.all(),
                            Credentials.Names.CITUS.all(),
                            Credentials.Names.COMPANY.all())
                    .flatMap(List::stream)
                    .toList();

    private BundleFile() {}

    public static byte[] toZip(MachineBundle bundle) throws IOException {
        Map<String, String> entries = bundle.tlsFiles();
        entries.put(MACHINE, bundle.machine().name());
        entries.put(DescriptionFile.NAME, DescriptionFile.text(bundle.cluster()));
        if (bundle instanceof Bundle member) {
            entries.put(Passwords.FILE, member.passwords().text());
            entries.put(StorageOptions.FILE, member.storage().text());
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
            for (Map.Entry<String, String> entry : entries.entrySet()) {
                zip.putNextEntry(new ZipEntry(entry.getKey()));
                zip.write(entry.getValue().getBytes(StandardCharsets.UTF_8));
            }
        }
        return bytes.toByteArray();
    }

    /** Reads and checks a bundle, or throws a {@link CtlException}. */
    public static MachineBundle read(Path file) {
        try (ZipFile zip = new ZipFile(file.toFile())) {
            return of(entries(zip));
        } catch (ZipException | EOFException | CtlException e) {
            throw new CtlException(
                    "%s is damaged, or isn't a bundle for this version of Kumki (%s). Copy it again from the directory that kumkictl init wrote"
                            .formatted(
                                    file,
                                    Objects.requireNonNullElse(e.getMessage(), "it ends early")),
                    e);
        } catch (IOException e) {
            throw new CtlException("can't read " + file + ": " + Disk.reason(e), e);
        }
    }

    private static MachineBundle of(Map<String, String> entries) {
        UnaryOperator<String> entry =
                name ->
                        Optional.ofNullable(entries.get(name))
                                .orElseThrow(() ->
                                        new CtlException("the entry " + name + " is missing"));
        Description cluster =
                DescriptionFile.parse(entry.apply(DescriptionFile.NAME), DescriptionFile.NAME);
        Machine machine = cluster.layout().machine(entry.apply(MACHINE));
        if (cluster.layout().isWitness(machine)) {
            return new WitnessBundle(
                    cluster, machine, Credentials.read(Credentials.Names.ETCD, entry));
        }
        return new Bundle(
                cluster,
                machine,
                Passwords.parse(entry.apply(Passwords.FILE), Passwords.FILE),
                StorageOptions.parseLiterally(
                        entry.apply(StorageOptions.FILE), StorageOptions.FILE),
                Credentials.read(Credentials.Names.NODE, entry),
                Credentials.ofEtcd(cluster, Credentials.Names.ETCD, entries::containsKey, entry),
                cluster.layout().citus()
                        ? Optional.of(Credentials.read(Credentials.Names.CITUS, entry))
                        : Optional.empty(),
                cluster.options().companyCa()
                        ? Optional.of(Credentials.read(Credentials.Names.COMPANY, entry))
                        : Optional.empty());
    }

    private static Map<String, String> entries(ZipFile zip) throws IOException {
        Map<String, String> entries = new TreeMap<>();
        for (ZipEntry entry : Collections.list(zip.entries())) {
            String name = entry.getName();
            if (!ENTRIES.contains(name) || entries.containsKey(name)) {
                throw new ZipException("unexpected entry " + Syntax.shown(name));
            }
            try (InputStream in = zip.getInputStream(entry)) {
                byte[] content = in.readNBytes(MAX_ENTRY_BYTES);
                CRC32 checksum = new CRC32();
                checksum.update(content);
                if (checksum.getValue() != entry.getCrc()) {
                    throw new ZipException(name + " is too large, or has a wrong checksum");
                }
                entries.put(name, new String(content, StandardCharsets.UTF_8));
            }
        }
        return entries;
    }
}
