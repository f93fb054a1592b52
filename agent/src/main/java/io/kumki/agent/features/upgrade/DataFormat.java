package io.kumki.agent.features.upgrade;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.programs.PgPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Compares old and new control data as pg_upgrade does, which runs only on the leader. Blocks. */
final class DataFormat {
    private static final String CHECKSUMS = "Data page checksum version";
    private static final List<String> LABELS =
            List.of(
                    CHECKSUMS,
                    "Maximum data alignment",
                    "Database block size",
                    "Blocks per segment of large relation",
                    "WAL block size",
                    "Bytes per WAL segment",
                    "Maximum length of identifiers",
                    "Maximum columns in an index",
                    "Maximum size of a TOAST chunk",
                    "Size of a large-object chunk");

    private DataFormat() {}

    /** Fails unless the files of {@code old} can be used with the control file of {@code next}. */
    static void mustMatch(PostgresConfig config, Path old, Path next) throws IOException {
        ControlFile before = control(config, old);
        ControlFile after = control(config, next);
        for (String label : LABELS) {
            if (!before.text(label).equals(after.text(label))) {
                throw new IOException(
                        "\"%s\" is %s in this member's data, but %s in the new version's. %s"
                                .formatted(
                                        label,
                                        before.text(label),
                                        after.text(label),
                                        label.equals(CHECKSUMS)
                                                ? "Run pg_checksums, so that all members are alike"
                                                : "Install a build with the same value"));
            }
        }
    }

    private static ControlFile control(PostgresConfig config, Path data) throws IOException {
        return ControlFile.print(
                new PgPrograms(config::files).forMajor(DataDirectories.major(data)), data);
    }
}
