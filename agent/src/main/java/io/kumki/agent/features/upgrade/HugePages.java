package io.kumki.agent.features.upgrade;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The kernel's pool of huge pages. Blocks. */
final class HugePages {
    private static final Pattern DEFAULT_SIZE = Pattern.compile("Hugepagesize: +(\\d+) kB");
    private static final Pattern MAPPING =
            Pattern.compile("(?m)^(\\p{XDigit}+)-(\\p{XDigit}+) .*/anon_hugepage");

    private HugePages() {}

    /**
     * How many pages a new server can get once the old one has stopped.
     *
     * @param sizeKib 0 for the kernel's default size
     */
    static long available(long sizeKib, Optional<ProcessIdentity> oldServer) throws IOException {
        Matcher usual = DEFAULT_SIZE.matcher(Files.readString(Path.of("/proc/meminfo")));
        long kib = sizeKib == 0 && usual.find() ? Long.parseLong(usual.group(1)) : sizeKib;
        Path pool = Path.of("/sys/kernel/mm/hugepages/hugepages-" + kib + "kB");
        if (!Files.isDirectory(pool)) {
            return 0;
        }
        long held = oldServer.isPresent() ? mappedBytes(oldServer.get()) / (kib << 10) : 0;
        return held
                + count(pool, "free")
                - count(pool, "resv")
                + count(pool, "nr_overcommit")
                - count(pool, "surplus");
    }

    private static long mappedBytes(ProcessIdentity server) throws IOException {
        return MAPPING.matcher(ForeignText.read(Path.of("/proc/" + server.pid(), "maps")))
                .results()
                .mapToLong(range ->
                        Long.parseUnsignedLong(range.group(2), 16)
                                - Long.parseUnsignedLong(range.group(1), 16))
                .sum();
    }

    private static long count(Path pool, String name) throws IOException {
        return Long.parseLong(Files.readString(pool.resolve(name + "_hugepages")).strip());
    }
}
