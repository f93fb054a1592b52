package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.dcs.cluster.LenientValues;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The command for {@code ARCHIVE_MODE} alone. It has no restore or cleanup command. The first could
 * replace local WAL with that of an earlier database, and with the second a standby deletes the
 * archive.
 */
final class WalArchive {

    private static final String COMMAND = "archive_command";

    /** Never replaces a file, and accepts one that was archived just before a crash. */
    private static final String COPY =
            "d=DIRECTORY/$(cat PG_VERSION) && mkdir -p $d || exit 1; f=$d/%f; if [ -e $f ]; then cmp %p $f; else t=$f.$(uname -n); cp %p $t && sync $t && mv $t $f; fi && sync $d DIRECTORY";

    private WalArchive() {}

    static void apply(Draft draft, Container container, Parameters parameters, Modes modes)
            throws IOException {
        if (draft.get(Variable.ARCHIVE_MODE)
                        .filter(mode -> LenientValues.bool(mode.value()).orElse(true))
                        .isEmpty()
                || parameters.anySet(List.of(COMMAND, "archive_library"))
                || draft.text("backup.enabled").flatMap(LenientValues::bool).orElse(false)) {
            return;
        }
        Path directory = container.file("/opt/archivedir");
        if (container.inVolume(directory) && Files.isWritable(directory)) {
            parameters.suggest(
                    COMMAND,
                    new Sourced(COPY.replace("DIRECTORY", directory.toString()), "ARCHIVE_MODE"));
            return;
        }
        String remedy =
                "Mount a writable volume at /opt/archivedir, or set ARCHIVE_COMMAND or BACKUP_ENABLED";
        if (modes.standalone() && !Identity.hasData(draft)) {
            draft.refuse(Variable.ARCHIVE_MODE, "has no command, so WAL would pile up. " + remedy);
        } else {
            draft.warn(
                    "With ARCHIVE_MODE, WAL piles up unless the dynamic configuration has an archive_command. "
                            + remedy);
        }
    }
}
