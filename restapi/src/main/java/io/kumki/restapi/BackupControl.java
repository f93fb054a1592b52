package io.kumki.restapi;

import io.kumki.dcs.cluster.MemberName;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The backup commands that the API passes to the agent. Calls and completions may happen on any
 * thread. A future fails with {@link Refused}, or with an {@code IOException} if pgBackRest fails.
 */
public interface BackupControl {

    /** From memory. */
    Future<Overview> overview();

    /** Reads the repository. The oldest backup is first. */
    Future<List<Stored>> list();

    /** Completes with the request's id before the backup begins. */
    Future<String> run(BackupType type, Repository repository);

    /** Whether the operator accepts that the cluster's earlier backups have vanished. */
    enum Repository {
        AS_BEFORE,
        MAY_BE_NEW
    }

    /** Tests what this member needs for its part in the backups. */
    Future<List<Finding>> check();

    VerificationControl verifications();

    /** Named as in pgBackRest. */
    enum BackupType {
        FULL,
        DIFF,
        INCR;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** The inverse of {@link #toString}. */
        public static Optional<BackupType> parse(String text) {
            return Stream.of(values()).filter(type -> type.toString().equals(text)).findFirst();
        }
    }

    /**
     * A complete backup in the repository.
     *
     * @param timeline 0 for a backup of a stopped server
     * @param storedBytes what this backup added to the repository
     * @param damaged whether pgBackRest found pages with wrong checksums
     */
    record Stored(
            String label,
            BackupType type,
            Instant started,
            Instant ended,
            int timeline,
            long databaseBytes,
            long storedBytes,
            boolean damaged) {}

    /**
     * @param takenBy the member that takes the backups. Only it and the leader report that
     * @param request the last one since the agent started
     */
    record Overview(Optional<MemberName> takenBy, BackupStatus status, Optional<Request> request) {}

    /** A backup that an operator asked for. It is under way until it has a backup or an error. */
    record Request(String id, BackupType type, Optional<Stored> backup, Optional<String> error) {
        public boolean open() {
            return backup.isEmpty() && error.isEmpty();
        }
    }

    /** What a {@link Finding} is about. Scripts match these names, so they never change. */
    enum Check {
        /** The member's last backup, or its last look at the repository. */
        LAST_ATTEMPT,
        /** The repository can be read. */
        REPOSITORY,
        /** The newest backup is intact, on this timeline, and not late. */
        NEWEST_BACKUP,
        /** The standby that should take the backups does so. */
        STANDBY,
        /** The leader's WAL reaches the repository. */
        ARCHIVE,
        /** pgBackRest on a standby reaches the primary. */
        PRIMARY
    }

    /** One result of {@link #check}. */
    record Finding(Check check, boolean ok, String text) {}

    /** This member can't do that now. The message has the reason and the remedy. */
    final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Refused(String reason) {
            super(reason, null, false, false);
        }

        public static Refused backupsAreOff() {
            return new Refused(
                    "backups are off on this member. Unless a restore is in progress, set backup.enabled: true, or BACKUP_ENABLED=true in a container");
        }
    }
}
