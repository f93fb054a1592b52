package io.kumki.ctl.install.machine;

import io.kumki.ctl.install.system.Preparation;
import io.kumki.ctl.setup.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** What it takes for {@code postgres} to create its directories for data and WAL. */
public final class VolumeAccess {

    private VolumeAccess() {}

    /** A new volume is handed over whole, because a restore or an upgrade works beside the data. */
    public static List<Preparation> preparations(MachineFiles files) throws IOException {
        List<Preparation> all = new ArrayList<>();
        for (Path directory :
                Stream.concat(Stream.of(files.software().dataDir()), files.walDir().stream())
                        .toList()) {
            Path existing = MachineChecks.nearestExisting(directory);
            if (isNewVolume(existing.toRealPath())) {
                all.add(MachineChecks.handOver(existing));
            } else {
                MachineChecks.dataAccess(directory).ifPresent(all::add);
            }
        }
        return all;
    }

    /** An empty mount point without its volume doesn't count, because the root disk would fill. */
    private static boolean isNewVolume(Path directory) throws IOException {
        return Files.getOwner(directory).getName().equals("root")
                && Disk.entries(directory).isEmpty()
                && Disk.read(Path.of("/proc/self/mounts"))
                        .lines()
                        .anyMatch(line -> line.contains(" " + directory + " "));
    }
}
