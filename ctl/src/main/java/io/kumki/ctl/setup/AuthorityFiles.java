package io.kumki.ctl.setup;

import io.kumki.common.tls.TlsIdentity;
import io.kumki.ctl.console.CtlException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.util.IPAddress;

/**
 * A CA and its certificates as pairs of files, {@code NAME.crt} and {@code NAME.key}. The chart and
 * compose use them.
 *
 * @param cluster the first word of each subject
 * @param authority the name of the CA's files
 */
public record AuthorityFiles(Path directory, String cluster, String authority) {

    /** etcd reads its CA only at its start, so a CA lasts as long as its cluster. */
    public static final int LIFE_YEARS = 30;

    /** Whether a certificate can name this host name, wildcard or IP address. */
    public static boolean isHost(String host) {
        return IPAddress.isValid(host) || host.matches("(?![0-9.]+$)[\\w*.-]{1,253}");
    }

    /**
     * Writes a new key and its certificate. It first creates the CA, if that has no certificate.
     */
    public void issue(String name, List<String> hosts, Instant now, int years, KeyPurpose use)
            throws IOException {
        if (Files.notExists(certificate(authority))) {
            write(
                    authority,
                    Authority.create(cluster, authority, now, years(LIFE_YEARS)).identity());
        }
        Authority signer =
                new Authority(
                        Credentials.identity(
                                Disk.read(certificate(authority)),
                                Disk.read(key(authority)),
                                certificate(authority).toString()));
        if (signer.validUntil().isBefore(now)) {
            throw new CtlException(
                    "the CA in %s expired at %s. Remove that file to get a new CA, and give the new one to all clients"
                            .formatted(certificate(authority), signer.validUntil()));
        }
        write(name, signer.issue(cluster + " " + name, hosts, now, years(years), use));
    }

    /** The certificate comes last, so that it marks a complete pair. */
    private void write(String name, TlsIdentity identity) throws IOException {
        Disk.write(key(name), identity.keyText(), Disk.Access.PRIVATE);
        Disk.write(certificate(name), identity.chainText(), Disk.Access.PUBLIC);
    }

    private Path certificate(String name) {
        return directory.resolve(name + ".crt");
    }

    private Path key(String name) {
        return directory.resolve(name + ".key");
    }

    private static Duration years(int years) {
        return Duration.ofDays(365L * years);
    }
}
