package io.kumki.agent.features.certificates;

import io.kumki.common.tls.CertificateInUse;
import io.kumki.common.tls.CertificateReport;
import io.kumki.common.tls.CertificateUse;
import io.kumki.common.tls.ServedChain;
import io.kumki.common.tls.TlsIdentity;
import io.kumki.config.HostPort;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reads the files and asks the ports. Where that fails, the certificate that was last seen counts.
 * Calls block, and must not overlap.
 */
final class CertificateSurvey {

    static final Duration LIMIT = Duration.ofSeconds(2);

    private final Map<CertificateFile, List<X509Certificate>> inFiles = new HashMap<>();
    private final Map<TlsSetup.TlsPort, List<X509Certificate>> served = new HashMap<>();
    private final Map<CertificateUse, TlsIdentity> identities = new HashMap<>();
    private final List<CertificateReport.Problem> problems = new ArrayList<>();
    private final Set<CertificateUse> outdated = new HashSet<>();

    /**
     * @param settled whether the programs have had time to start, and to take changed files
     */
    CertificateReport look(TlsSetup setup, boolean serverRuns, boolean settled) {
        problems.clear();
        outdated.clear();
        identities.clear();
        inFiles.keySet().retainAll(setup.files());
        served.keySet().retainAll(setup.ports());
        setup.files().forEach(this::read);
        setup.ports().forEach(port -> ask(port, settled));
        if (!serverRuns || !settled) {
            problems.removeIf(CertificateSurvey::mayOpenLater);
        }
        List<CertificateInUse> found = new ArrayList<>();
        served.forEach((port, chain) ->
                found.add(CertificateInUse.ofChain(port.use(), port.address().toString(), chain)));
        inFiles.forEach((file, chain) -> {
            if (file.use() == CertificateUse.AUTHORITY) {
                needed(chain)
                        .forEach(one ->
                                found.add(CertificateInUse.of(file.use(), file.where(), one)));
            } else if (served.keySet().stream().noneMatch(port -> port.use() == file.use())) {
                found.add(CertificateInUse.ofChain(file.use(), file.where(), chain));
            }
        });
        found.removeIf(CertificateSurvey::madeByCitus);
        found.sort(
                Comparator.comparing(CertificateInUse::use).thenComparing(CertificateInUse::where));
        return new CertificateReport(found.stream().distinct().toList(), problems);
    }

    /**
     * PostgreSQL and the pooler can start after the agent's first look. Until they listen, the
     * report has the certificates from their files.
     */
    private static boolean mayOpenLater(CertificateReport.Problem problem) {
        return problem.kind() == CertificateReport.Kind.UNREACHABLE
                && (problem.use() == CertificateUse.POSTGRES
                        || problem.use() == CertificateUse.POOLER);
    }

    /**
     * The certificate that Citus makes only switches encryption on. It has expired from the start,
     * so no client checks it.
     */
    private static boolean madeByCitus(CertificateInUse certificate) {
        return certificate.subject().equals("CN=citus-auto-ssl")
                && certificate.issuer().equals(certificate.subject());
    }

    /** Whether, at the last look, the port showed another certificate than its file has. */
    boolean outdated(CertificateUse use) {
        return outdated.contains(use);
    }

    private void read(CertificateFile file) {
        try {
            Optional<TlsIdentity> identity =
                    file.key().map(key -> TlsIdentity.load(file.file(), key, file.password()));
            identity.ifPresent(own -> identities.put(file.use(), own));
            inFiles.put(
                    file, identity.map(TlsIdentity::chain).orElseGet(file.file()::certificates));
        } catch (IllegalArgumentException _) {
            file.problem().ifPresent(problems::add);
        }
    }

    private void ask(TlsSetup.TlsPort port, boolean settled) {
        String where = port.address().toString();
        try {
            List<X509Certificate> chain = fetch(port.use(), port.address());
            served.put(port, chain);
            Optional<Map.Entry<CertificateFile, List<X509Certificate>>> newer =
                    fileOf(port.use())
                            .filter(file -> !file.getValue().getFirst().equals(chain.getFirst()));
            if (newer.isPresent()) {
                outdated.add(port.use());
                if (settled) {
                    problems.add(
                            new CertificateReport.Problem(
                                    CertificateReport.Kind.REFUSED,
                                    port.use(),
                                    where,
                                    "%s at %s isn't the one in %s. Check the key's owner and mode, and look for the reason in the log"
                                            .formatted(
                                                    port.use().words(),
                                                    where,
                                                    newer.get().getKey().where())));
                }
            }
        } catch (IOException e) {
            problems.add(
                    new CertificateReport.Problem(
                            CertificateReport.Kind.UNREACHABLE,
                            port.use(),
                            where,
                            "can't fetch %s from %s: %s"
                                    .formatted(port.use().words(), where, e.getMessage())));
        }
    }

    private Optional<Map.Entry<CertificateFile, List<X509Certificate>>> fileOf(CertificateUse use) {
        return inFiles.entrySet().stream()
                .filter(file -> file.getKey().use() == use)
                .findAny()
                .or(() ->
                        use == CertificateUse.POOLER
                                ? fileOf(CertificateUse.POSTGRES)
                                : Optional.empty());
    }

    private List<X509Certificate> fetch(CertificateUse use, HostPort address) throws IOException {
        if (use == CertificateUse.POSTGRES || use == CertificateUse.POOLER) {
            return ServedChain.ofPostgres(address.host(), address.port(), LIMIT);
        }
        CertificateUse client =
                use == CertificateUse.ETCD
                        ? CertificateUse.ETCD_CLIENT
                        : CertificateUse.REST_CLIENT;
        return ServedChain.of(
                address.host(), address.port(), Optional.ofNullable(identities.get(client)), LIMIT);
    }

    /**
     * A bundle may hold old or unrelated CAs. Those count that have issued a certificate in use, or
     * else the one that lasts longest.
     */
    private List<X509Certificate> needed(List<X509Certificate> bundle) {
        Comparator<X509Certificate> byEnd = Comparator.comparing(X509Certificate::getNotAfter);
        List<X509Certificate> issuers =
                Stream.concat(
                                served.values().stream(),
                                inFiles.entrySet().stream()
                                        .filter(file ->
                                                file.getKey().use() != CertificateUse.AUTHORITY)
                                        .map(Map.Entry::getValue))
                        .flatMap(List::stream)
                        .map(X509Certificate::getIssuerX500Principal)
                        .distinct()
                        .flatMap(name ->
                                bundle.stream()
                                        .filter(one -> one.getSubjectX500Principal().equals(name))
                                        .max(byEnd)
                                        .stream())
                        .toList();
        return issuers.isEmpty() ? List.of(Collections.max(bundle, byEnd)) : issuers;
    }
}
