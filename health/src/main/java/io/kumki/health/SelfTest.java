package io.kumki.health;

import java.time.Duration;
import java.util.Optional;

/**
 * Something that a member has tried, and that a "yes" of the verdict needs.
 *
 * @param subject what it was tried on, as its kind says; otherwise empty
 * @param age since the last complete run began; empty if there was none
 * @param failure of that run. It may quote settings, so it needs a password
 * @param running how long the next run has been under way; zero if none is
 */
public record SelfTest(
        Kind kind,
        String subject,
        Optional<Duration> age,
        Optional<String> failure,
        Duration running) {

    /** Named as in {@code GET /facts}. */
    public enum Kind {
        /** A new connection to the subject, which is the leader, at its published address. */
        network_login(Question.write, Duration.ofMinutes(2)),
        /** A new session on the primary through the local pooler. */
        pooled_login(Question.write, Duration.ofMinutes(2)),
        /** A query from the Citus coordinator has reached the primary of every worker group. */
        citus_groups(Question.write, Duration.ofMinutes(2)),
        /**
         * The workers admit the applications' roles. The subject of a failure is one they refuse.
         */
        citus_roles(Question.write, Duration.ofMinutes(30)),
        /**
         * A read from each of etcd's servers. The subject of a failure is one that doesn't answer.
         */
        etcd(Question.failover, Duration.ofMinutes(2)),
        /**
         * A connection from a synchronous standby to the REST port of the subject, which must
         * confirm the leader's silence. Only a failure counts.
         */
        rest_port(Question.failover, Duration.ofMinutes(2)),
        /** What pg_rewind needs to copy from the subject, which is another member. */
        rewind(Question.failover, Duration.ofMinutes(30)),
        /** The databases' libraries are installed. The subject of a failure is one that isn't. */
        libraries(Question.failover, Duration.ofMinutes(30)),
        /**
         * It only has failures. The subject is a database, and the text names its collation whose
         * version differs from this machine's.
         */
        collations(Question.failover, Duration.ofMinutes(30)),
        /** It only has failures. The subject is a database that this member can't open. */
        databases(Question.failover, Duration.ofMinutes(30)),
        /**
         * The backups' repository can be read and written. A failure with a subject means that
         * writing wasn't tested.
         */
        repository(Question.failover, Duration.ofMinutes(30)),
        /** The newest backup has its files. The subject is the newest one that does. */
        backup_files(Question.restore, Duration.ofHours(1)),
        /** PostgreSQL accepts the settings with which a restore would replay WAL. */
        replay(Question.restore, Duration.ofHours(1)),
        /** The archived WAL after that backup has no gap. */
        archive(Question.restore, Duration.ofHours(1)),
        /**
         * It only has failures: the archive has a timeline that isn't the cluster's. The subject is
         * a {@link Foreign}.
         */
        line(Question.restore, Duration.ofHours(1));

        private final Question question;
        private final Duration longestAge;

        Kind(Question question, Duration longestAge) {
            this.question = question;
            this.longestAge = longestAge;
        }

        Question question() {
            return question;
        }
    }

    /** What a foreign timeline means. The names are subjects in {@code GET /facts}. */
    public enum Foreign {
        /** A recovery wouldn't follow the cluster's own timeline by itself. */
        competes,
        /** It has a full backup, so nothing may expire. */
        has_backup,
        ignored
    }

    /** The result of a run that has just ended. */
    public static SelfTest ended(Kind kind, String subject, Optional<String> failure) {
        return new SelfTest(kind, subject, Optional.of(Duration.ZERO), failure, Duration.ZERO);
    }

    public static SelfTest passed(Kind kind, String subject) {
        return ended(kind, subject, Optional.empty());
    }

    public static SelfTest failed(Kind kind, String subject, String why) {
        return ended(kind, subject, Optional.of(why));
    }

    /** Whether the result is young enough to count. */
    boolean recent() {
        return age.filter(known -> known.compareTo(kind.longestAge) <= 0).isPresent();
    }

    boolean proves() {
        return recent() && failure.isEmpty();
    }
}
