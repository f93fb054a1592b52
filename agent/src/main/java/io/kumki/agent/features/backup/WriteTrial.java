package io.kumki.agent.features.backup;

import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shows that this member may write to the repository. pgBackRest 2.60 has no command that writes a
 * single file, so it creates a scratch stanza. That is inside the cluster's archive, because a key
 * may be limited to that path. Calls block.
 */
public record WriteTrial(PgBackRest tool) {

    private static final Logger LOG = LoggerFactory.getLogger(WriteTrial.class);
    private static final String DEFAULT_PATH = "/var/lib/pgbackrest";

    /** Returns false without a test if only a repository host's configuration has the path. */
    public boolean run() throws IOException {
        Optional<String> path =
                ConfiguredRetention.currentIn(tool.help("stanza-create", "repo-path"));
        if (path.isEmpty()
                && ConfiguredRetention.currentIn(tool.help("stanza-create", "repo-host"))
                        .isPresent()) {
            return false;
        }
        String repository = path.orElse(DEFAULT_PATH);
        String scratch =
                "archive/%s/kumki-test-%s"
                        .formatted(
                                tool.settings().stanza(),
                                SlotNames.of(new MemberName(tool.postgres().memberName())));
        // with the usual locks, it could make a backup fail
        Path locks = Files.createTempDirectory("kumki-locks");
        try {
            tool.lines(
                    List.of(
                            "stanza-create",
                            "--repo1-path=" + Path.of(repository, scratch),
                            "--pg1-path=" + tool.postgres().files().dataDir().toAbsolutePath(),
                            "--lock-path=" + locks,
                            "--log-level-file=off",
                            "--no-online"),
                    Stream::count);
        } finally {
            DataRemoval.deleteTree(locks);
            remove(scratch);
        }
        return true;
    }

    /** A key may lack this right on purpose, and archiving doesn't need it. */
    private void remove(String scratch) {
        try {
            tool.lines(List.of("repo-rm", "--repo=1", "--recurse", scratch), Stream::count);
        } catch (IOException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("the files of a write test stay in the repository");
        }
    }
}
