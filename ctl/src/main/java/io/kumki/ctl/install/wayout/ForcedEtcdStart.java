package io.kumki.ctl.install.wayout;

import io.kumki.common.versions.Version;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Runs a stopped etcd server once, so that it removes all others. The option is in no file, because
 * a later start with it would remove the new servers too.
 *
 * <p>Before 3.5.22, such a start can drop a write from etcd's log that its database already has. A
 * new server that replayed this log would have other keys. So this run also takes a snapshot, after
 * which new servers copy the database instead.
 *
 * @param settings etcd's variables
 */
record ForcedEtcdStart(Path settings, Path data, Path log) {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Version LAST_WITH_SNAPSHOT_FILES = Version.of(3, 7);

    /**
     * @param program a shell's words that start etcd as its user
     * @param worksAlone whether the server is healthy, and lists only itself
     */
    void run(String program, BooleanSupplier worksAlone, Session session) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(
                                "/bin/sh",
                                "-aec",
                                ". \"$0\"; ETCD_FORCE_NEW_CLUSTER=true; ETCD_SNAPSHOT_COUNT=1; exec "
                                        + program,
                                settings.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile());
        builder.environment().keySet().retainAll(Set.of("PATH"));
        Process etcd = builder.start();
        boolean works;
        try {
            works =
                    Waiting.until(
                                            session,
                                            LIMIT,
                                            () ->
                                                    Optional.of("etcd is starting")
                                                            .filter(_ ->
                                                                    etcd.isAlive()
                                                                            && !worksAlone
                                                                                    .getAsBoolean()))
                                    .isEmpty()
                            && etcd.isAlive();
        } finally {
            etcd.destroy();
            etcd.onExit()
                    .completeOnTimeout(etcd, LIMIT.toSeconds(), TimeUnit.SECONDS)
                    .join()
                    .destroyForcibly();
        }
        if (!works || lacksSnapshot(program)) {
            throw new CtlException(
                    "etcd doesn't start alone. See %s. If its data is damaged, move %s away, and repeat this command"
                            .formatted(log, data));
        }
    }

    private boolean lacksSnapshot(String program) throws IOException {
        return Disk.entries(data.resolve("member/snap")).stream()
                        .noneMatch(file -> file.toString().endsWith(".snap"))
                && Version.in(LocalProgram.require("sh", "-c", program + " --version"))
                        .filter(version -> version.isNewerThan(LAST_WITH_SNAPSHOT_FILES))
                        .isEmpty();
    }
}
