package io.kumki.agent.features.certificates;

import io.kumki.agent.config.CtlSettings;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.common.tls.CertificateUse;
import io.kumki.common.tls.PemFile;
import io.kumki.config.EtcdSettings;
import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.restapi.RestConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The certificate files and the TLS ports that a member's configuration names. */
public final class TlsSetup {

    static final String PARAMETERS = "postgresql.parameters.";

    /** A port that should show a certificate. */
    record TlsPort(CertificateUse use, HostPort address) {}

    private final List<CertificateFile> files = new ArrayList<>();
    private final List<TlsPort> ports = new ArrayList<>();

    /**
     * @param parameters PostgreSQL's, which may also come from its own files
     */
    public TlsSetup(NodeConfig node, PostgresConfig postgres, Map<String, String> parameters) {
        rest(node.rest(), node.ctl());
        boolean serverHasTls = LenientValues.bool(parameters.get("ssl")).orElse(false);
        if (serverHasTls) {
            server(postgres, parameters);
        }
        node.pooler().ifPresent(pooler -> pooler(pooler, serverHasTls));
        etcd(node.etcd());
        role("superuser", postgres.superuser().options());
        role("replication", postgres.replication().options());
        if (!postgres.rewind().equals(postgres.superuser())) {
            role("rewind", postgres.rewind().options());
        }
    }

    public List<CertificateFile> files() {
        return List.copyOf(files);
    }

    List<TlsPort> ports() {
        return List.copyOf(ports);
    }

    private void rest(RestConfig rest, CtlSettings ctl) {
        rest.tls()
                .ifPresent(tls -> {
                    pair(
                            CertificateUse.REST,
                            new PemFile("restapi.certfile", tls.certfile()),
                            named("restapi.keyfile", tls.keyfile()),
                            tls.keyfilePassword());
                    authority("restapi.cafile", tls.cafile());
                    ports.add(
                            new TlsPort(
                                    CertificateUse.REST,
                                    local(rest.listen().host(), rest.listen().port())));
                });
        named("ctl.certfile", ctl.certfile())
                .ifPresent(file ->
                        pair(
                                CertificateUse.REST_CLIENT,
                                file,
                                named("ctl.keyfile", ctl.keyfile()),
                                ctl.keyfilePassword()));
        if ((rest.tls().isPresent() || ctl.certfile().isPresent())
                && !ctl.cacert().equals(rest.tls().flatMap(RestConfig.Tls::cafile))) {
            authority("ctl.cacert", ctl.cacert());
        }
    }

    private void server(PostgresConfig postgres, Map<String, String> parameters) {
        Path data = postgres.files().dataDir();
        Path certificate = data.resolve(parameters.getOrDefault("ssl_cert_file", "server.crt"));
        Optional<Path> key =
                Optional.of(data.resolve(parameters.getOrDefault("ssl_key_file", "server.key")))
                        .filter(_ ->
                                parameters.getOrDefault("ssl_passphrase_command", "").isEmpty());
        files.add(
                new CertificateFile(
                        CertificateUse.POSTGRES,
                        new PemFile(PARAMETERS + "ssl_cert_file", certificate),
                        named(PARAMETERS + "ssl_key_file", key),
                        Optional.empty()));
        authority(PARAMETERS + "ssl_ca_file", path(parameters, "ssl_ca_file").map(data::resolve));
        ports.add(new TlsPort(CertificateUse.POSTGRES, serverAddress(postgres)));
    }

    private void pooler(PoolerSettings pooler, boolean serverHasTls) {
        Map<String, String> own = pooler.parameters();
        String prefix = "pgbouncer.parameters.";
        authority(prefix + "server_tls_ca_file", path(own, "server_tls_ca_file"));
        if (own.getOrDefault("client_tls_sslmode", serverHasTls ? "prefer" : "disable")
                .equals("disable")) {
            return;
        }
        named(prefix + "client_tls_cert_file", path(own, "client_tls_cert_file"))
                .ifPresent(file ->
                        files.add(
                                new CertificateFile(
                                        CertificateUse.POOLER,
                                        file,
                                        named(
                                                prefix + "client_tls_key_file",
                                                path(own, "client_tls_key_file")),
                                        Optional.empty())));
        authority(prefix + "client_tls_ca_file", path(own, "client_tls_ca_file"));
        Stream.concat(Stream.of(pooler.address()), pooler.standbyListen().stream())
                .forEach(listen ->
                        ports.add(
                                new TlsPort(
                                        CertificateUse.POOLER,
                                        local(listen.host(), listen.port()))));
    }

    private void etcd(EtcdSettings etcd) {
        if (etcd.https() || etcd.srv().isPresent()) {
            etcd.certFile()
                    .ifPresent(file ->
                            pair(
                                    CertificateUse.ETCD_CLIENT,
                                    file,
                                    etcd.keyFile(),
                                    Optional.empty()));
            etcd.caFile().ifPresent(this::authority);
        }
        if (etcd.https()) {
            etcd.endpoints()
                    .forEach(address -> ports.add(new TlsPort(CertificateUse.ETCD, address)));
        }
    }

    private void role(String name, Map<String, String> options) {
        String prefix = "postgresql.authentication." + name + ".";
        String mode = options.getOrDefault("sslmode", "");
        if (mode.equals("disable")) {
            return;
        }
        named(prefix + "sslcert", path(options, "sslcert"))
                .ifPresent(file ->
                        files.add(
                                new CertificateFile(
                                        CertificateUse.POSTGRES_CLIENT,
                                        file,
                                        named(prefix + "sslkey", path(options, "sslkey")),
                                        Optional.ofNullable(options.get("sslpassword")))));
        // libpq needs this file only in the modes that verify
        authority(
                prefix + "sslrootcert",
                path(options, "sslrootcert")
                        .filter(file -> !file.toString().equals("system"))
                        .filter(file -> mode.startsWith("verify-") || Files.exists(file)));
    }

    /** Without a key file, the key is in the certificate's file. */
    private void pair(
            CertificateUse use, PemFile file, Optional<PemFile> key, Optional<String> password) {
        files.add(new CertificateFile(use, file, Optional.of(key.orElse(file)), password));
    }

    private void authority(String setting, Optional<Path> path) {
        named(setting, path).ifPresent(this::authority);
    }

    private void authority(PemFile file) {
        files.add(
                new CertificateFile(
                        CertificateUse.AUTHORITY, file, Optional.empty(), Optional.empty()));
    }

    private static Optional<PemFile> named(String setting, Optional<Path> path) {
        return path.map(given -> new PemFile(setting, given));
    }

    private static Optional<Path> path(Map<String, String> values, String name) {
        return Optional.ofNullable(values.get(name)).filter(text -> !text.isEmpty()).map(Path::of);
    }

    static HostPort serverAddress(PostgresConfig postgres) {
        return local(postgres.listen().addresses(), postgres.listen().port());
    }

    private static HostPort local(String listenHosts, int port) {
        String first = HostPort.bare(listenHosts.split(",", -1)[0].strip());
        return new HostPort(
                switch (first) {
                    case "", "*", "0.0.0.0" -> "127.0.0.1";
                    case "::" -> "::1";
                    default -> first;
                },
                port);
    }
}
