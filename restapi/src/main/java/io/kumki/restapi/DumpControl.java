package io.kumki.restapi;

import io.vertx.core.Future;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** This member's dumps. Any thread may call it. A refusal is a {@link BackupControl.Refused}. */
public interface DumpControl {
    /** As of the last turn; empty if dumps are off. */
    Optional<DumpStatus> status();

    Future<List<Stored>> list();

    /** Begins to dump that database, or all that the filter selects. Returns the request's id. */
    Future<String> run(Optional<String> database);

    /** Begins to load a file of the directory. Returns the request's id. */
    Future<String> load(String file, String database, OnError onError);

    /** What a load does after an error that loses no rows. */
    enum OnError {
        STOP,
        SKIP
    }

    /** The last request. */
    Future<Optional<Request>> request();

    static BackupControl.Refused off() {
        return new BackupControl.Refused(
                "dumps are off on this member; set dumps.directory, or BACKUPS=true in a container");
    }

    /** A complete dump. That of the roles has an empty {@code database}. */
    record Stored(String file, String database, Instant time, long bytes) {}

    /** A requested dump or load. */
    record Request(String id, Optional<String> result, Optional<String> error) {
        public boolean open() {
            return result.isEmpty() && error.isEmpty();
        }
    }
}
