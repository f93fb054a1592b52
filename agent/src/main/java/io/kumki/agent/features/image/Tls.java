package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.programs.ShellWords;
import io.kumki.common.files.AtomicFiles;
import io.kumki.config.environment.ImageFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server's certificate: the user's, or a self-signed one. */
final class Tls {

    private static final Logger LOG = LoggerFactory.getLogger(Tls.class);

    private static final String CERTIFICATE = "server.crt";
    private static final String KEY = "server.key";

    private final Draft draft;
    private final Container container;
    private final Parameters parameters;
    private Optional<Path> certificateDirectory = Optional.empty();

    Tls(Draft draft, Container container, Parameters parameters) {
        this.draft = draft;
        this.container = container;
        this.parameters = parameters;
    }

    Optional<Path> certificateDirectory() {
        return certificateDirectory;
    }

    void apply(ImageAccessRules access) throws IOException {
        if (!draft.isTrue(Variable.FORCE_SSL)
                && draft.names(Variable.SSL_KEY_FILE, Variable.SSL_CA_FILE, Variable.SSL_DIR)
                        .isEmpty()) {
            // OpenSSL uses this name for its list of CAs, so it may be meant for other programs
            draft.ignore(
                    "PostgreSQL uses it only together with SSL_KEY_FILE", Variable.SSL_CERT_FILE);
            // TLS would change which of the user's own hostssl and hostnossl rules apply
            if (access.managed() && !parameters.anySet(ImageSetup.OWN_TLS)) {
                parameters.suggest("ssl", new Sourced("on", ImageSetup.OFFERED_TLS));
                choosePair(ImageSetup.OFFERED_TLS, parameters::suggest);
            }
            return;
        }
        String origin =
                draft.names(
                        Variable.FORCE_SSL,
                        Variable.SSL_CERT_FILE,
                        Variable.SSL_KEY_FILE,
                        Variable.SSL_CA_FILE,
                        Variable.SSL_DIR);
        parameters.set("ssl", new Sourced("on", origin));
        use(Variable.SSL_CA_FILE);
        Optional<Path> certificate = use(Variable.SSL_CERT_FILE);
        Optional<Path> key = use(Variable.SSL_KEY_FILE);
        if (certificate.isPresent() != key.isPresent()) {
            draft.refuse(Variable.SSL_CERT_FILE, "needs SSL_KEY_FILE too");
            draft.refuse(Variable.SSL_KEY_FILE, "needs SSL_CERT_FILE too");
        } else if (parameters.value("ssl_cert_file").isPresent()) {
            draft.ignore("the certificate has a path of its own", Variable.SSL_DIR);
            if (key.isPresent()) {
                checkKey(key.get(), "SSL_KEY_FILE");
            }
        } else {
            choosePair(origin, parameters::set);
        }
    }

    private void choosePair(String origin, BiConsumer<String, Sourced> set) throws IOException {
        Optional<Path> named = draft.path(Variable.SSL_DIR);
        Path mounted = named.orElse(container.file("/ssl_certificates"));
        Path certificate = mounted.resolve("fullchain.pem");
        Path key = mounted.resolve("privkey.pem");
        if (!usable(certificate, key)) {
            Path directory = named.orElse(container.file(ImageFiles.STATE + "/tls"));
            certificateDirectory = Optional.of(directory);
            certificate = directory.resolve(CERTIFICATE);
            key = directory.resolve(KEY);
            if (!correctable(key)) {
                checkKey(key, origin);
            }
        }
        set.accept("ssl_cert_file", new Sourced(certificate.toString(), origin));
        set.accept("ssl_key_file", new Sourced(key.toString(), origin));
    }

    /** Reports a pair that is there, but isn't used. */
    private boolean usable(Path chain, Path key) throws IOException {
        if (Files.notExists(chain) && Files.notExists(key)) {
            return false;
        }
        if (draft.get(Variable.SSL_DIR).isPresent()
                && Files.exists(chain.resolveSibling(CERTIFICATE))) {
            draft.warn(chain + " is ignored: remove server.crt and server.key beside it to use it");
            return false;
        }
        if (Files.isReadable(chain) && Files.isReadable(key) && !tooOpen(key)) {
            return true;
        }
        draft.refuseFirstStart(
                chain.toString(),
                "can't be used. It and privkey.pem must exist and be readable; run chown "
                        + container.id("uid")
                        + " and chmod 600 on them");
        return false;
    }

    private Optional<Path> use(Variable variable) {
        Optional<Path> path = draft.path(variable);
        path.ifPresent(file -> {
            if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
                draft.refuse(variable, "isn't a readable file; mount it, or change its owner");
            }
            parameters.set(
                    variable.name().toLowerCase(Locale.ROOT),
                    new Sourced(file.toString(), variable.name()));
        });
        return path;
    }

    /** Whether {@link #ensureCertificate} can change its mode. */
    private boolean correctable(Path key) throws IOException {
        return Files.isWritable(key)
                && String.valueOf(Files.getAttribute(key, "unix:uid")).equals(container.id("uid"));
    }

    /** PostgreSQL's rule: mode 0600, or 0640 if root owns the file. */
    private static boolean tooOpen(Path key) throws IOException {
        int forbidden = Files.getAttribute(key, "unix:uid").equals(0) ? 0037 : 0077;
        return ((Integer) Files.getAttribute(key, "unix:mode") & forbidden) != 0;
    }

    private void checkKey(Path key, String origin) throws IOException {
        if (Files.exists(key) && tooOpen(key)) {
            draft.refuse(
                    new Sourced(key.toString(), origin),
                    "PostgreSQL refuses a key that other users can read; run chown "
                            + container.id("uid")
                            + " and chmod 600 on it, or mount its Secret with defaultMode: 0640");
        }
    }

    /** Creates a self-signed pair unless the directory has one. Never overwrites a user's file. */
    static void ensureCertificate(Path directory, String host) throws IOException {
        Path certificate = directory.resolve(CERTIFICATE);
        Path key = directory.resolve(KEY);
        Path newCertificate = directory.resolve(CERTIFICATE + KumkiFile.NEW_CERTIFICATE.text());
        Path newKey = directory.resolve(KEY + KumkiFile.NEW_CERTIFICATE.text());
        if (!Files.exists(certificate) && !Files.exists(key)) {
            Files.createDirectories(directory);
            String kind = host.matches("[\\d.]+|.*:.*") ? "IP:" : "DNS:";
            ProgramRun run =
                    Programs.run(
                            ProgramCall.of(
                                            ShellWords.split(
                                                    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=kumki"))
                                    .plus(
                                            List.of(
                                                    "-addext",
                                                    "subjectAltName=DNS:localhost," + kind + host,
                                                    "-keyout",
                                                    newKey.toString(),
                                                    "-out",
                                                    newCertificate.toString())));
            if (!run.succeeded()) {
                throw new IOException(
                        "openssl can't create a certificate in "
                                + directory
                                + ": "
                                + run.summary());
            }
            install(newKey, key);
        }
        if (!Files.exists(certificate) && Files.exists(newCertificate)) {
            install(newCertificate, certificate);
        }
        if (!Files.exists(certificate) || !Files.exists(key)) {
            throw new IOException(
                    directory
                            + " has only one of server.crt and server.key; add the other, or remove it");
        }
        // with fsGroup, Kubernetes makes all files group-writable for each new pod
        if (tooOpen(key)) {
            Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
            LOG.atInfo()
                    .addKeyValue("file", key)
                    .log(
                            "changed the key's mode to 0600, because PostgreSQL refuses a key that other users can read");
        }
    }

    private static void install(Path made, Path target) throws IOException {
        AtomicFiles.replace(target, Files.readString(made), AtomicFiles.Access.OWNER);
        Files.delete(made);
    }
}
