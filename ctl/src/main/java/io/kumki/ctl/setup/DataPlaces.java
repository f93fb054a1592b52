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
public record DataPlaces(Optional<String> data, Optional<String> wal) {

    public DataPlaces {
        data =
                data.map(path ->
                        Path.of(Syntax.PATH.check("data_dir (--data-dir)", path)).toString());
        wal = wal.map(path -> Path.of(Syntax.PATH.check("wal_dir (--wal-dir)", path)).toString());
        requireApart("data_dir (--data-dir)", data, "wal_dir (--wal-dir)", wal);
    }

    void requireApartFrom(Optional<String> backups) {
        requireApart("data_dir (--data-dir)", data, "backups", backups);
        requireApart("wal_dir (--wal-dir)", wal, "backups", backups);
    }

    private static void requireApart(
            String key, Optional<String> one, String otherKey, Optional<String> other) {
        if (one.isPresent()
                && other.isPresent()
                && (Path.of(one.get()).startsWith(other.get())
                        || Path.of(other.get()).startsWith(one.get()))) {
            throw new CtlException(
                    "%s is %s and %s is %s, but neither may contain the other. Choose separate directories"
                            .formatted(key, one.get(), otherKey, other.get()));
        }
    }
}
