package io.kumki.agent.start;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.agent.features.certificates.CertificateFile;
import io.kumki.agent.features.certificates.TlsSetup;
import io.kumki.common.tls.CertificateInUse;
import io.kumki.common.tls.CertificateUse;
import io.kumki.common.tls.PemFile;
import io.kumki.common.tls.ServedChain;
import io.kumki.config.EtcdSettings;
import io.kumki.config.HostPort;
import io.kumki.config.InvalidConfigException;
import io.kumki.config.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The part of {@code --validate-config} that loads the TLS files and reads from etcd. It blocks.
 */
public final class ConfigTrial {

    private static final Duration LIMIT = Duration.ofSeconds(2);

    private final List<Problem> mistakes;
    private final List<String> warnings = new ArrayList<>();

    /**
     * @param found the mistakes that are known already
     * @param etcd reads from a node's etcd, and returns why that failed
     */
    public ConfigTrial(
            LocalConfig local, List<Problem> found, Function<NodeConfig, Optional<String>> etcd)
            throws InvalidConfigException, RefusedConfigException {
        mistakes = new ArrayList<>(found);
        examplePasswords("", local.tree());
        try {
            NodeConfigReader.Reading reading = NodeConfigReader.read(local);
            warnings.addAll(reading.warnings());
            NodeConfig node = reading.config();
            tlsFiles(node);
            if (!node.standalone()
                    && mistakes.stream().noneMatch(one -> one.path().startsWith("etcd"))) {
                readEtcd(node, etcd);
            }
        } catch (InvalidConfigException | RefusedConfigException e) {
            // otherwise those mistakes are the reason
            if (found.isEmpty()) {
                throw e;
            }
        }
    }

    public List<Problem> mistakes() {
        return mistakes;
    }

    /** What a node can run with. */
    public List<String> warnings() {
        return warnings;
    }

    private void examplePasswords(String prefix, Map<?, ?> section) {
        section.forEach((key, value) -> {
            if (value instanceof Map<?, ?> inner) {
                examplePasswords(prefix + key + ".", inner);
            } else if (String.valueOf(key).endsWith("password")
                    && value instanceof String text
                    && text.matches("[A-Z]+-PASSWORD")) {
                warnings.add(
                        prefix
                                + key
                                + " is an example from the manual, which everybody knows; make your own with: openssl rand -hex 16");
            }
        });
    }

    private void tlsFiles(NodeConfig node) throws RefusedConfigException {
        PostgresConfig postgres = EffectiveConfig.merge(node, Map.of()).postgres();
        Map<String, String> parameters = postgres.parameters();
        // the cluster's configuration or PostgreSQL's own files may name the other half of the pair
        boolean named =
                parameters.containsKey("ssl_cert_file") && parameters.containsKey("ssl_key_file");
        for (CertificateFile file :
                new TlsSetup(node, postgres, named ? parameters : Map.of()).files()) {
            Path path = file.file().path();
            boolean madeAtStart =
                    path.startsWith(postgres.files().dataDir())
                            || (node.image().isPresent() && file.use() == CertificateUse.POSTGRES);
            if (!madeAtStart || Files.exists(path)) {
                file.problem()
                        .ifPresentOrElse(
                                problem -> unusable(file, problem.message()), () -> expiry(file));
            }
        }
    }

    private void unusable(CertificateFile file, String message) {
        PemFile blamed =
                file.key()
                        .filter(key -> message.startsWith(key.setting() + " "))
                        .orElse(file.file());
        if (mistakes.stream().noneMatch(one -> one.path().equals(blamed.setting()))) {
            failed(
                    blamed.setting(),
                    blamed.path().toString(),
                    message.replace(blamed.setting() + " = " + blamed.path() + ": ", ""));
        }
    }

    private void expiry(CertificateFile file) {
        CertificateInUse first =
                CertificateInUse.ofChain(file.use(), file.where(), file.file().certificates());
        Instant now = Instant.now();
        if (file.use() != CertificateUse.AUTHORITY && first.due(now)) {
            warnings.add(first.describe(now) + "; renew it");
        }
    }

    private void readEtcd(NodeConfig node, Function<NodeConfig, Optional<String>> etcd) {
        try {
            etcd.apply(node).ifPresent(why -> etcdFailed(node.etcd(), why));
        } catch (IllegalArgumentException e) {
            failed("etcd3", "", String.valueOf(e.getMessage()));
        }
    }

    private void etcdFailed(EtcdSettings etcd, String why) {
        if (!etcd.https() && etcd.endpoints().stream().anyMatch(ConfigTrial::usesTls)) {
            failed(
                    "etcd3.protocol",
                    "http",
                    "etcd requires TLS; set protocol: https and cacert, and cert and key if it wants a client certificate");
        } else if (why.matches("(?s).*(no leader|DEADLINE_EXCEEDED|timed out).*")
                || etcd.endpoints().stream().noneMatch(address -> address.answers(LIMIT))) {
            warnings.add("etcd3 couldn't be checked: " + why);
        } else {
            failed("etcd3", "", why);
        }
    }

    private static boolean usesTls(HostPort address) {
        try {
            return !ServedChain.of(address.host(), address.port(), Optional.empty(), LIMIT)
                    .isEmpty();
        } catch (IOException _) {
            return false;
        }
    }

    private void failed(String path, String value, String why) {
        mistakes.add(new Problem(path, value, "didn't pass validation: " + why));
    }
}
