package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Where each new machine puts its data and its WAL.
 *
 * @param data empty for the usual place of the machine's system
 * @param wal empty to keep the WAL in the data directory
 */
public record Volumes(Optional<String> data, Optional<String> wal) {

    public Volumes {
        data =
                data.map(path ->
                        Path.of(Syntax.PATH.check("data_dir (--data-dir)", path)).toString());
        wal = wal.map(path -> Path.of(Syntax.PATH.check("wal_dir (--wal-dir)", path)).toString());
        if (data.isPresent()
                && wal.isPresent()
                && (Path.of(wal.get()).startsWith(data.get())
                        || Path.of(data.get()).startsWith(wal.get()))) {
            throw new CtlException(
                    "the data directory is %s and the WAL directory is %s, but neither may contain the other. Choose separate ones, such as /srv/data/shop and /srv/wal/shop"
                            .formatted(data.get(), wal.get()));
        }
    }
}
