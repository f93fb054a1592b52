package io.kumki.ctl.install.machine;

import com.sun.management.OperatingSystemMXBean;
import io.kumki.config.Tuning;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** This machine's memory and the volume of its WAL, in megabytes. */
public record MachineSize(long memory, long volume, long free) {

    /** The {@code max_connections} of a new cluster. */
    public static final int CONNECTIONS = 200;

    /** Less would drop a standby's slot during an ordinary restart. */
    private static final long LEAST_SLOT_MEGABYTES = 256;

    /** From this size, the tuned {@code max_wal_size} takes at most an eighth of the volume. */
    private static final long ROOMY_VOLUME_MEGABYTES = 16 << 10;

    /** The first PostgreSQL with {@code max_slot_wal_keep_size}. */
    private static final int SLOT_LIMIT_MAJOR = 13;

    /** The directory needn't exist yet. In a container, its limit counts as the memory. */
    static MachineSize of(Path dataDir) throws IOException {
        FileStore store = Files.getFileStore(MachineChecks.nearestExisting(dataDir));
        return new MachineSize(
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)
                                .getTotalMemorySize()
                        >> 20,
                store.getTotalSpace() >> 20,
                store.getUsableSpace() >> 20);
    }

    /** The server parameters that suit it. */
    Map<String, String> parameters(LocalSoftware software) {
        Map<String, String> parameters = new LinkedHashMap<>();
        Tuning.ofMemory(memory, CONNECTIONS)
                .forEach(one -> parameters.put(one.name(), one.value()));
        if (volume < ROOMY_VOLUME_MEGABYTES) {
            parameters.put("max_wal_size", rounded(volume / 8));
        }
        if (software.major().orElse(SLOT_LIMIT_MAJOR) >= SLOT_LIMIT_MAJOR) {
            parameters.put("max_slot_wal_keep_size", rounded(Math.min(volume / 4, free / 2)));
        }
        return parameters;
    }

    /** Down to a power of two, so that similar machines get the same value. */
    private static String rounded(long megabytes) {
        long size = Long.highestOneBit(Math.max(LEAST_SLOT_MEGABYTES, megabytes));
        return size < 1024 ? size + "MB" : size / 1024 + "GB";
    }
}
