package io.kumki.agent.chaos;

import java.nio.file.Path;

/** The WAL archive of a cluster with sites. Without its site, every access hangs, as on NFS. */
record ChaosArchive(Path directory) {
    static ChaosArchive of(Options options) {
        return new ChaosArchive(options.home().resolve("archive"));
    }

    /** They continue a member's {@code postgresql.parameters}. */
    String settings() {
        String reach =
                "while [ -e %1$s.lost ]; do sleep 0.5; done; mkdir -p %1$s".formatted(directory);
        return """
          archive_mode: "on"
          archive_command: '%1$s; cp %%p %2$s/$$ && mv %2$s/$$ %2$s/%%f'
        recovery_conf:
          restore_command: '%1$s; cp %2$s/%%f %%p'
        """
                .formatted(reach, directory)
                .indent(2);
    }

    /** Returns what brings it back. */
    Runnable lose() {
        Hosts.run("touch", directory + ".lost");
        return () -> Hosts.run("rm", directory + ".lost");
    }
}
