package io.kumki.ctl.setup;

import io.kumki.common.tls.Pem;
import io.kumki.common.tls.TlsIdentity;
import io.kumki.ctl.console.CtlException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The certificates that a company's CA signs for PostgreSQL and the poolers, in the operator's
 * directory. etcd and the REST API keep Kumki's CAs, so these certificates open neither.
 *
 * <p>Each member always has a request for its next certificate. That request's key stays the same
 * until a certificate for it is accepted, because a CA may take weeks.
 */
public record CompanyCertificates(Path directory) {

    private static final String ROOT = Credentials.Names.COMPANY.authorities();

    public Path request(Machine machine) {
        return directory.resolve("requests/" + machine.name() + ".csr");
    }

    private Path requestKey(Machine machine) {
        return directory.resolve("secrets/request-" + machine.name() + ".pem");
    }

    private Path accepted(Machine machine) {
        return directory.resolve("secrets/company-" + machine.name() + ".pem");
    }

    /** Has the key for the certificate before the accepted one, so that an import can be undone. */
    private Path previous(Machine machine) {
        return directory.resolve("secrets/previous-" + machine.name() + ".pem");
    }

    private Path root() {
        return directory.resolve("secrets/" + ROOT);
    }

    /** The hosts under which this member is verified. A Citus node also connects to itself. */
    private static List<String> hosts(Description cluster, Machine machine) {
        List<String> hosts = new ArrayList<>(List.of(machine.address()));
        if (!machine.isWorker()) {
            hosts.addAll(cluster.clients().names());
            hosts.add(cluster.haproxyHost());
        }
        machine.group().ifPresent(_ -> hosts.add("localhost"));
        return hosts.stream().distinct().toList();
    }

    /** The hosts that the member's certificate should name, but doesn't. */
    public static List<String> lacking(Description cluster, Machine machine, X509Certificate own) {
        return hosts(cluster, machine).stream()
                .filter(host -> !CompanyCa.names(own, host))
                .toList();
    }

    void trust(CompanyCa authority) throws IOException {
        Disk.write(root(), Pem.text(authority.certificates()), Disk.Access.PUBLIC);
    }

    /** Empty until a certificate is accepted. One of an earlier machine with this name may do. */
    Optional<Credentials> of(Machine machine) {
        String trusted = Disk.read(root());
        return identity(machine)
                .filter(own -> CompanyCa.names(own.chain().getFirst(), machine.address()))
                .map(own -> new Credentials(trusted, own.chainText(), own.keyText()));
    }

    private Optional<TlsIdentity> identity(Machine machine) {
        return Optional.of(accepted(machine))
                .filter(Files::exists)
                .map(file ->
                        Credentials.identity(Disk.read(file), Disk.read(file), file.toString()));
    }

    /** Writes the requests, and the clients' copy of the root. */
    void publish(Description cluster) throws IOException {
        String trusted = Disk.read(root());
        String algorithm =
                Credentials.certificates(trusted, ROOT).getFirst().getPublicKey().getAlgorithm();
        for (Machine machine : cluster.layout().machines()) {
            if (Files.notExists(requestKey(machine))) {
                Disk.write(
                        requestKey(machine),
                        SigningRequest.newKeys(algorithm),
                        Disk.Access.PRIVATE);
            }
            Disk.write(
                    request(machine),
                    SigningRequest.text(requestKey(machine), hosts(cluster, machine)),
                    Disk.Access.PUBLIC);
        }
        for (Path file : Disk.entries(directory.resolve("requests"))) {
            if (cluster.layout().retired().stream().map(this::request).anyMatch(file::equals)
                    && cluster.layout().machines().stream()
                            .map(this::request)
                            .noneMatch(file::equals)) {
                Files.delete(file);
            }
        }
        Disk.write(directory.resolve("clients/" + ROOT), trusted, Disk.Access.PUBLIC);
    }

    /**
     * Gives each certificate to the members that it names. A refusal writes nothing.
     *
     * @param files certificates, intermediates, and the keys that aren't from a request
     * @param newRoot replaces the trusted roots
     */
    void accept(Description cluster, List<Path> files, Optional<Path> newRoot, Instant now)
            throws IOException {
        if (!cluster.options().companyCa()) {
            throw new CtlException(
                    "the cluster %s has Kumki's own certificates, because init didn't get --company-ca. See \"Your own certificates\" in docs/tasks/tls.md"
                            .formatted(cluster.name()));
        }
        CompanyCa authority = CompanyCa.read(newRoot.orElse(root()), now);
        Map<X509Certificate, Path> given = new LinkedHashMap<>();
        files.forEach(file -> CompanyCa.certificatesIn(file).forEach(one -> given.put(one, file)));
        List<X509Certificate> pool = new ArrayList<>(given.keySet());
        cluster.layout()
                .machines()
                .forEach(machine -> identity(machine).ifPresent(old -> pool.addAll(old.chain())));
        given.keySet().removeIf(one -> one.getBasicConstraints() >= 0);
        if (given.isEmpty() && (newRoot.isEmpty() || !files.isEmpty())) {
            throw new CtlException(
                    "there is no server's certificate in "
                            + files
                            + ". Name the files that your CA has signed");
        }

        Map<Machine, TlsIdentity> next = new LinkedHashMap<>();
        given.forEach((own, file) -> {
            for (Machine machine : named(cluster, own, file)) {
                TlsIdentity identity =
                        withKey(authority.chain(own, pool, file, now), file, machine, files);
                if (next.put(machine, identity) != null) {
                    throw new CtlException(
                            "%s has a second certificate for %s. Give only one for each machine"
                                    .formatted(file, machine));
                }
            }
        });
        for (Machine other : cluster.layout().machines()) {
            if (newRoot.isPresent() && !next.containsKey(other)) {
                of(other)
                        .ifPresent(kept -> authority.chain(kept.own(), pool, accepted(other), now));
            }
        }

        trust(authority);
        for (var one : next.entrySet()) {
            TlsIdentity identity = one.getValue();
            if (keyIn(accepted(one.getKey()))
                    .filter(key -> !key.equals(identity.key()))
                    .isPresent()) {
                Disk.write(
                        previous(one.getKey()),
                        Disk.read(accepted(one.getKey())),
                        Disk.Access.PRIVATE);
            }
            Disk.write(
                    accepted(one.getKey()),
                    identity.chainText() + identity.keyText(),
                    Disk.Access.PRIVATE);
            if (keyIn(requestKey(one.getKey())).equals(Optional.of(identity.key()))) {
                Files.delete(requestKey(one.getKey()));
            }
        }
    }

    private static List<Machine> named(Description cluster, X509Certificate own, Path file) {
        List<Machine> members = cluster.layout().machines();
        List<Machine> named =
                members.stream()
                        .filter(machine -> CompanyCa.names(own, machine.address()))
                        .toList();
        if (named.isEmpty()) {
            throw new CtlException(
                    "the certificate in %s has the alternative names %s, so it suits none of the members %s. Ask your CA to keep the names of the request"
                            .formatted(file, CompanyCa.namesIn(own), members));
        }
        for (Machine machine : named) {
            if (!lacking(cluster, machine, own).isEmpty()) {
                throw new CtlException(
                        "the certificate in %s lacks %s, under which clients reach %s. Ask your CA to keep the names of the request. If it signs no addresses, give HAProxy a name with client_names in cluster.yml"
                                .formatted(file, lacking(cluster, machine, own), machine.name()));
            }
        }
        return named;
    }

    private TlsIdentity withKey(
            List<X509Certificate> chain, Path file, Machine machine, List<Path> given) {
        return Stream.concat(
                        given.stream(),
                        Stream.of(requestKey(machine), accepted(machine), previous(machine)))
                .flatMap(place -> keyIn(place).stream())
                .map(key -> new TlsIdentity(chain, key))
                .filter(CompanyCertificates::matches)
                .findFirst()
                .orElseThrow(() ->
                        new CtlException(
                                "no key matches the certificate in %s. Let your CA sign %s, or add the file with the certificate's own key"
                                        .formatted(file, request(machine))));
    }

    private static boolean matches(TlsIdentity identity) {
        try {
            return identity.matches();
        } catch (GeneralSecurityException _) {
            // a key of another kind or size
            return false;
        }
    }

    static Optional<PrivateKey> keyIn(Path file) {
        try {
            String text = Files.exists(file) ? CompanyCa.bytesOf(file) : "";
            return text.contains("PRIVATE KEY-")
                    ? Optional.of(Pem.privateKey(text, Optional.empty()))
                    : Optional.empty();
        } catch (GeneralSecurityException e) {
            throw new CtlException("the key in " + file + " can't be used: " + e.getMessage(), e);
        }
    }
}
