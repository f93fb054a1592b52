package io.kumki.ctl.setup;

import io.kumki.common.files.AtomicFiles;
import io.kumki.common.tls.TlsIdentity;
import io.kumki.ctl.console.CtlException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The operator's directory. Only {@code cluster.yml} and {@code secrets/} are its state. Each
 * change writes all bundles and clients' files again, with new certificates.
 */
public record ClusterDirectory(Path path) {

    private static final String CA = "ca";
    private static final String ETCD_CA = "etcd-ca";
    private static final String CITUS_CA = "citus-ca";

    /** The secrets that a command may change. */
    private record Secrets(Passwords passwords, StorageOptions storage) {}

    /** The given directory, or the only one directly below it that describes a cluster. */
    public static ClusterDirectory find(Path start) throws IOException {
        List<Path> found =
                describesCluster(start)
                        ? List.of(start)
                        : Disk.entries(start).stream()
                                .filter(ClusterDirectory::describesCluster)
                                .toList();
        if (found.size() != 1) {
            throw new CtlException(
                    "%s has %s. Name the directory that kumkictl init wrote with --directory"
                            .formatted(
                                    start.toAbsolutePath(),
                                    found.isEmpty()
                                            ? "no cluster.yml"
                                            : "several clusters " + found));
        }
        return new ClusterDirectory(found.getFirst());
    }

    private static boolean describesCluster(Path directory) {
        return Files.isRegularFile(directory.resolve(DescriptionFile.NAME));
    }

    /**
     * What the operator brings to a new cluster.
     *
     * @param companyCa the file with the company's root
     */
    public record Given(
            StorageOptions storage,
            Optional<Credentials> externalEtcd,
            Optional<String> etcdPassword,
            Optional<Path> companyCa) {}

    /** Creates the directory, which must not exist, with new secrets. */
    public List<Bundle> create(Description cluster, Given given, Instant now) throws IOException {
        Secrets secrets =
                new Secrets(Passwords.random(given.etcdPassword()), given.storage().writtenIn(0));
        Optional<Credentials> externalEtcd = given.externalEtcd();
        Optional<CompanyCa> root = given.companyCa().map(file -> CompanyCa.read(file, now));
        try {
            Files.createDirectory(path, AtomicFiles.PRIVATE_DIRECTORY);
        } catch (FileAlreadyExistsException e) {
            throw new CtlException(
                    path
                            + " exists already, and may hold a cluster's only keys. Choose another place with --directory",
                    e);
        }
        if (externalEtcd.isPresent()) {
            for (var file : externalEtcd.get().files(Credentials.Names.ETCD).entrySet()) {
                Disk.write(secret(file.getKey()), file.getValue(), Disk.Access.PRIVATE);
            }
        }
        if (root.isPresent()) {
            company().trust(root.get());
        }
        createAuthorities(cluster, now);
        return write(cluster, secrets, bundles(cluster, secrets, now));
    }

    /** Writes the next revision. A change that is refused writes nothing. */
    public List<Bundle> update(UnaryOperator<Description> change, Instant now) throws IOException {
        return update(change, _ -> new Secrets(passwords(), storage()), now);
    }

    /** Writes the next revision, with certificates that the company's CA has signed. */
    public List<Bundle> importCertificates(List<Path> files, Optional<Path> root, Instant now)
            throws IOException {
        try (var _ = Disk.lock(path.resolve(".lock"))) {
            Path file = path.resolve(DescriptionFile.NAME);
            company()
                    .accept(
                            DescriptionFile.parse(Disk.read(file), file.toString()),
                            files,
                            root,
                            now);
        }
        return update(UnaryOperator.identity(), now);
    }

    public CompanyCertificates company() {
        return new CompanyCertificates(path);
    }

    /** Writes the next revision, with new passwords for the cluster's own roles. */
    public List<Bundle> renewPasswords(Instant now) throws IOException {
        return update(
                UnaryOperator.identity(),
                next -> new Secrets(passwords().renewed(next.revision().number()), storage()),
                now);
    }

    /**
     * Writes the next revision, with other storage options.
     *
     * @param given all options if they include the type, and otherwise only those that change
     */
    public List<Bundle> changeStorage(StorageOptions given, Instant now) throws IOException {
        return update(
                UnaryOperator.identity(),
                next -> {
                    if (next.options().backups().isEmpty()) {
                        throw new CtlException(
                                "the cluster was set up with --no-backups, so it has no storage options. See docs/tasks/backup.md");
                    }
                    StorageOptions all = given.namesType() ? given : given.over(storage());
                    return new Secrets(passwords(), all.writtenIn(next.revision().number()));
                },
                now);
    }

    private List<Bundle> update(
            UnaryOperator<Description> change, Function<Description, Secrets> secrets, Instant now)
            throws IOException {
        try (var _ = Disk.lock(path.resolve(".lock"))) {
            FormatUpgrade stored = new FormatUpgrade(path);
            Description before = stored.description();
            Description after = change.apply(before).nextRevision();
            if (after.revision().trustedCas().getLast()
                    > before.revision().trustedCas().getLast()) {
                createAuthorities(after, now);
            }
            Secrets next = secrets.apply(after);
            List<MachineBundle> all = bundles(after, next, now);
            // first, because the new files in clients would mislead a second attempt
            stored.write();
            List<Bundle> bundles = write(after, next, all);
            for (Machine old : before.layout().all()) {
                if (after.layout().all().stream()
                        .noneMatch(kept -> kept.name().equals(old.name()))) {
                    Files.deleteIfExists(bundleFile(old));
                }
            }
            return bundles;
        }
    }

    /** What the next change will record, if the directory has an earlier format. */
    public List<String> conversion() {
        return new FormatUpgrade(path).report();
    }

    public Path bundleFile(Machine machine) {
        return path.resolve(machine.name() + ".kumki");
    }

    /** Whether the end of the CA has shortened this new bundle's certificates. */
    public static boolean limitedByCa(Bundle bundle) {
        return bundle.node()
                .validUntil()
                .isBefore(bundle.node().validFrom().plus(Authority.CERTIFICATE_LIFE));
    }

    private List<MachineBundle> bundles(Description cluster, Secrets secrets, Instant now) {
        List<MachineBundle> all = new ArrayList<>();
        cluster.layout()
                .machines()
                .forEach(machine -> all.add(bundle(cluster, machine, secrets, now)));
        cluster.layout()
                .witness()
                .ifPresent(witness ->
                        all.add(
                                new WitnessBundle(
                                        cluster,
                                        witness,
                                        issue(ETCD_CA, cluster.revision(), hosts(witness), now))));
        return all;
    }

    /** Returns the members' bundles. */
    private List<Bundle> write(Description cluster, Secrets secrets, List<MachineBundle> all)
            throws IOException {
        // other revisions leave these files alone, because the operator may have added comments
        int revision = cluster.revision().number();
        if (revision == 1 || secrets.passwords().renewedIn() == revision) {
            Disk.write(secret(Passwords.FILE), secrets.passwords().text(), Disk.Access.PRIVATE);
        }
        if (revision == 1 || secrets.storage().changedIn() == revision) {
            Disk.write(
                    secret(StorageOptions.FILE),
                    secrets.storage().quotedText(),
                    Disk.Access.PRIVATE);
        }
        // before the bundles, so that none is ever newer than the description
        Disk.write(
                path.resolve(DescriptionFile.NAME),
                DescriptionFile.text(cluster),
                Disk.Access.PUBLIC);
        for (MachineBundle bundle : all) {
            if (bundle instanceof Bundle member && member.awaitsCertificate()) {
                Files.deleteIfExists(bundleFile(bundle.machine()));
            } else {
                Disk.write(
                        bundleFile(bundle.machine()),
                        BundleFile.toZip(bundle),
                        Disk.Access.PRIVATE);
            }
        }
        if (cluster.options().companyCa()) {
            company().publish(cluster);
        }
        DeployScript.write(path, cluster);
        List<Bundle> bundles =
                all.stream().filter(Bundle.class::isInstance).map(Bundle.class::cast).toList();
        ClientFiles.write(path.resolve("clients"), bundles.getFirst());
        return bundles;
    }

    private Bundle bundle(Description cluster, Machine machine, Secrets secrets, Instant now) {
        List<String> hosts = hosts(machine);
        Credentials node =
                issue(
                        CA,
                        cluster.revision(),
                        Stream.of(
                                        hosts,
                                        cluster.clients().names(),
                                        List.of(cluster.clients().haproxyHost()))
                                .flatMap(List::stream)
                                .distinct()
                                .toList(),
                        now);
        Credentials etcd =
                cluster.layout().externalEtcd().isEmpty()
                        ? issue(ETCD_CA, cluster.revision(), hosts, now)
                        : Credentials.ofEtcd(
                                cluster,
                                Credentials.Names.ETCD,
                                name -> Files.exists(secret(name)),
                                name -> Disk.read(secret(name)));
        if (cluster.options().etcd().user().isPresent()
                && secrets.passwords().find(Passwords.Use.etcd).isEmpty()) {
            throw new CtlException(
                    "cluster.yml has etcd_user, but %s lacks the key etcd. Write that user's password there"
                            .formatted(secret(Passwords.FILE)));
        }
        Optional<Credentials> citus =
                cluster.layout().citus()
                        ? Optional.of(issue(CITUS_CA, cluster.revision(), hosts, now))
                        : Optional.empty();
        return new Bundle(
                cluster,
                machine,
                secrets.passwords(),
                secrets.storage(),
                node,
                etcd,
                citus,
                cluster.options().companyCa() ? company().of(machine) : Optional.empty());
    }

    private static List<String> hosts(Machine machine) {
        return List.of(machine.name(), machine.address(), "localhost", "127.0.0.1");
    }

    private Passwords passwords() {
        return readSecret(Passwords.FILE, Passwords::parse);
    }

    private StorageOptions storage() {
        return StorageOptions.parse(
                new FormatUpgrade(path).storage(), secret(StorageOptions.FILE).toString());
    }

    private Credentials issue(String kind, Revision revision, List<String> hosts, Instant now) {
        Authority signer = authority(kind, revision.signingCa());
        // a replacement must get past its first phase, in which the old CA still signs
        if (signer.validUntil().isBefore(now) && !revision.replacesCa()) {
            throw new CtlException(
                    "the CA expired at "
                            + signer.validUntil()
                            + ". Replace it as in docs/tasks/tls.md#replace-the-cas");
        }
        TlsIdentity identity = signer.issue(hosts.getFirst(), hosts, now);
        String trusted =
                revision.trustedCas().stream()
                        .map(generation -> authority(kind, generation).identity().chainText())
                        .collect(Collectors.joining());
        return new Credentials(trusted, identity.chainText(), identity.keyText());
    }

    private Authority authority(String kind, int generation) {
        return new Authority(
                readSecret(
                        authorityFile(kind, generation),
                        (pem, file) -> Credentials.identity(pem, pem, file)));
    }

    /** Keeps a CA that exists, because machines may trust it already. */
    private void createAuthorities(Description cluster, Instant now) throws IOException {
        List<String> kinds = new ArrayList<>(List.of(CA));
        if (cluster.layout().externalEtcd().isEmpty()) {
            kinds.add(ETCD_CA);
        }
        if (cluster.layout().citus()) {
            kinds.add(CITUS_CA);
        }
        for (String kind : kinds) {
            Path file = secret(authorityFile(kind, cluster.revision().trustedCas().getLast()));
            if (Files.notExists(file)) {
                TlsIdentity identity = Authority.create(cluster.name(), kind, now).identity();
                Disk.write(file, identity.chainText() + identity.keyText(), Disk.Access.PRIVATE);
            }
        }
    }

    private static String authorityFile(String kind, int generation) {
        return kind + "-" + generation + ".pem";
    }

    private <T> T readSecret(String name, BiFunction<String, String, T> parser) {
        return parser.apply(Disk.read(secret(name)), secret(name).toString());
    }

    private Path secret(String name) {
        return path.resolve("secrets").resolve(name);
    }
}
