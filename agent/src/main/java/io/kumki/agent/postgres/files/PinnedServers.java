package io.kumki.agent.postgres.files;

import io.kumki.common.tls.ServerPins;
import java.nio.file.Path;
import java.util.Locale;

/** The kinds of servers whose certificates a member pins beside its data directory. */
public enum PinnedServers {
    ETCD,
    MEMBERS;

    public ServerPins of(Path dataDir) {
        Path data = dataDir.toAbsolutePath().normalize();
        return new ServerPins(
                Path.of(data + KumkiFile.PINS.text(), name().toLowerCase(Locale.ROOT)),
                data.resolve("PG_VERSION"));
    }
}
