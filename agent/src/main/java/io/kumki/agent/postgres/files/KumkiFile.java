package io.kumki.agent.postgres.files;

import io.kumki.dcs.cluster.LineRecord;

/**
 * Every file and directory that Kumki creates in or beside a data directory. The names are stored
 * formats. It generates docs/reference/files.md.
 */
public enum KumkiFile {
    UNFINISHED(
            "kumki.unfinished",
            Place.INSIDE,
            "A copy, a rewind or a bootstrap hasn't finished, so this data is never started.",
            "no. Use `kumkictl reinit`"),
    EARLIER_COPY(
            "kumki.earlier-copy",
            Place.INSIDE,
            "This data is an old snapshot that ran as a primary, so it is never started.",
            "only as its text says"),
    COVERED_SERVER(
            "kumki.covered-server",
            Place.INSIDE,
            "This data was mounted over a running server, so it is never started.",
            "only as its text says"),
    FIRST_START(
            "kumki.first-start",
            Place.INSIDE,
            "The setup of a new cluster hasn't finished.",
            "only to use the data as it is"),
    PROMOTING(
            "kumki.promoting",
            Place.INSIDE,
            "The running server was asked for a promotion.",
            "yes, while the server is stopped"),
    GENERATION(
            "kumki.generation.*",
            Place.INSIDE,
            "Its number says which restore this data belongs to.",
            "no"),
    SURVIVOR(
            LineRecord.SURVIVOR_REQUEST,
            Place.INSIDE,
            "`kumkictl survive` has run, and the agent has yet to record that in the backups' repository.",
            "no. An old member could then lead again"),
    SINGLE(
            "kumki.single",
            Place.INSIDE,
            "A container's server may run without etcd.",
            "no. The server would then need a cluster"),
    SLOT_MARK(
            "kumki.slot",
            Place.INSIDE,
            "In a directory below `pg_replslot`: Kumki manages that slot, and may drop it.",
            "no. An unused slot could then keep WAL indefinitely"),
    START_LOG(
            "kumki-start.log",
            Place.INSIDE,
            "What the server printed before its own logging began.",
            "yes"),
    FETCH_SCRIPT(
            "kumki-fetch-wal.sh",
            Place.INSIDE,
            "Limits how long a standby's `restore_command` may wait, and withholds WAL that a failover has abandoned.",
            "yes, while the server is stopped"),
    DYNAMIC_CONFIGURATION(
            "patroni.dynamic.json",
            Place.INSIDE,
            "The last dynamic configuration, for the case that etcd loses it.",
            "yes, while etcd has the configuration"),
    BASE_CONFIGURATION(
            "postgresql.base.conf",
            Place.INSIDE,
            "Your own `postgresql.conf`, which the generated one includes.",
            "no"),
    CONFIGURATION_COPY(
            "*.conf.backup",
            Place.INSIDE,
            "The last configuration with which the server started. New members get it too.",
            "no"),
    SPARE_ROOM(
            ".kumki-spare",
            Place.INSIDE,
            "Keeps room for `postgresql.conf`, so that the agent can change it on a full volume.",
            "yes"),
    OPEN_ACCESS(
            "pg_hba.conf.kumki-open",
            Place.INSIDE,
            "Your access rules, while the agent blocks clients.",
            "no"),
    SAVED_ACCESS(
            "pg_hba.conf.kumki-saved",
            Place.INSIDE,
            "Your access rules, during a custom bootstrap.",
            "no"),
    PASSWORD_OFFER(
            "pgsql_tmp.kumki-passwords",
            Place.INSIDE,
            "Lets the members compare their next passwords.",
            "yes, unless a rotation is running"),
    VOLUME_UPGRADE(
            "pgsql_tmp.kumki-upgrade",
            Place.INSIDE,
            "The old or the new data of a container's major upgrade.",
            "no. Use `kumkictl upgrade --confirm`"),
    NEW_COPY(
            ".kumki-clone",
            Place.INSIDE,
            "A base backup that is being made. WAL directories and tablespaces have their own.",
            "no. The next attempt removes it"),
    FROM_BACKUP(
            ".kumki-from-backup",
            Place.INSIDE,
            "The backup that a new cluster is being created from.",
            "no. The next attempt removes it"),
    REPLACED_DATA(
            ".kumki-old",
            Place.INSIDE,
            "The data that a base backup is replacing. It may be the only complete copy. WAL directories and tablespaces have their own.",
            "no"),
    OWNER(
            "kumki.owner",
            Place.OUTSIDE,
            "Says which member this WAL directory or tablespace belongs to.",
            "only with the whole directory"),
    UNARCHIVED(
            "kumki_unarchived",
            Place.OUTSIDE,
            "WAL that a former primary hasn't archived yet.",
            "no. The archive would have a gap"),
    INHERITED(
            "kumki_inherited",
            Place.OUTSIDE,
            "A segment of the former primary that its successor is archiving.",
            "yes"),
    FETCH_STATE(
            "KUMKI_FETCH.*",
            Place.OUTSIDE,
            "How long a standby has waited for the archive, and the file that it is fetching.",
            "yes, while the server is stopped"),
    LOCK(
            ".kumki-agent",
            Place.BESIDE,
            "Keeps a second agent away from this data.",
            "yes, while the agent is stopped"),
    UNFINISHED_BESIDE(
            ".kumki-unfinished",
            Place.BESIDE,
            "Work that owns the whole data directory, such as a replica method, hasn't finished.",
            "only after you have replaced the data yourself"),
    OWN_FILES(
            ".kumki-own",
            Place.BESIDE,
            "This member's keys, certificates, logs and unarchived WAL, during a rewind or a copy. If it can't be created here, it is beside the `pgpass` file.",
            "no"),
    DIVERGED_WAL(
            ".kumki-diverged",
            Place.BESIDE,
            "The WAL that a rewind or a copy has removed, for 14 days. It may have the last copy of commits. If it can't be created here, it is beside the `pgpass` file.",
            "yes, if you don't need those commits"),
    DAMAGED(
            ".kumki-damaged",
            Place.BESIDE,
            "PostgreSQL has found [damaged pages](../trouble/crashes.md#damaged-pages) in this member's data. If it can't be created here, it is beside the `pgpass` file.",
            "only after a repair"),
    ACCEPTED_SETTINGS(
            ".kumki-settings",
            Place.BESIDE,
            "The last settings of your own configuration files that PostgreSQL accepted. They apply while it [refuses a line](configuration.md#a-line-that-postgresql-refuses) there. If it can't be created here, it is beside the `pgpass` file.",
            "yes, while `doctor` names no such line"),
    NOTED_FAILURES(
            ".kumki-checksums",
            Place.BESIDE,
            "The checksum failures that the agent has already recorded in `DATA_DIR.kumki-damaged`.",
            "yes. Repaired damage may then be reported again"),
    KEPT_DATA(
            ".kumki-old",
            Place.BESIDE,
            "The data that a replica method is replacing. It may be the only complete copy.",
            "no"),
    RESTORE(
            ".kumki-restore",
            Place.BESIDE,
            "The data that a restore has prepared or replaced. A separate WAL directory has one too.",
            "no. Use `kumkictl restore --confirm`"),
    UPGRADE(
            ".kumki-upgrade",
            Place.BESIDE,
            "The old or the new data of a major upgrade.",
            "no. Use `kumkictl upgrade --confirm`"),
    VERIFY(
            ".kumki-verify",
            Place.BESIDE,
            "The restored data of a running verification. `backup.verify.directory` moves it and `DATA_DIR.kumki-verified`.",
            "no. The agent removes it, at the latest when it starts"),
    VERIFIED(
            ".kumki-verified",
            Place.BESIDE,
            "The result of this member's last verification of a backup.",
            "yes"),
    PINS(
            ".kumki-pins",
            Place.BESIDE,
            "The pinned certificates of etcd and of other members, if no CA is configured for them.",
            "yes. The next certificates are then pinned unchecked"),
    POOLER_LOG(".kumki-pooler", Place.BESIDE, "The pooler's logs, unless `log.dir` is set.", "yes"),
    UNUSED_POOLER(
            ".kumki-unused-pooler",
            Place.BESIDE,
            "The pooler had no clients under Kumki 0.7.0 or earlier, so it doesn't keep transaction mode.",
            "only after you have set `pool_mode`"),
    FAILED(
            ".failed*",
            Place.BESIDE,
            "The data of a bootstrap that failed. The agent never removes it.",
            "yes, if you don't need it"),
    CONTAINER_STATE(
            ".kumki",
            Place.VOLUME,
            "A container's generated TLS keys and password, and a single server's state.",
            "no"),
    LOAD(
            ".kumki-load-*",
            Place.TEMPORARY,
            "The work files of a dump that is being loaded.",
            "yes, while the agent is stopped"),
    PROBE(
            "*kumki-probe*",
            Place.TEMPORARY,
            "A test of the volume, or of a configuration.",
            "yes, while the agent is stopped"),
    DRAFT(
            ".kumki-*.new",
            Place.TEMPORARY,
            "A file that is being written.",
            "yes, while the agent is stopped"),
    PART(
            "*.kumki-part",
            Place.TEMPORARY,
            "A file that is being copied.",
            "yes, while the agent is stopped"),
    NEW_CERTIFICATE(
            "*.kumki-new",
            Place.TEMPORARY,
            "A certificate or a key that is being created.",
            "yes, while the agent is stopped"),
    NEW_SNAPSHOT(
            "*.kumki.tmp",
            Place.TEMPORARY,
            "A part of a logical slot that is being copied.",
            "yes, while the agent is stopped"),
    NEW_LINK(
            ".kumki-link",
            Place.TEMPORARY,
            "The next link to the WAL directory.",
            "yes, while the agent is stopped"),
    PASSWORD_FILE(
            ".kumki-pgpass-*",
            Place.TEMPORARY,
            "The password for one run of a program.",
            "yes, while the agent is stopped");

    /** Where a file is. */
    public enum Place {
        INSIDE,
        /** In the WAL directory or in a tablespace. */
        OUTSIDE,
        /** Its name is appended to that of the data directory. */
        BESIDE,
        /** At the top of a container's volume. */
        VOLUME,
        TEMPORARY
    }

    final String pattern;
    final Place place;
    final String meaning;
    final String mayBeDeleted;

    /**
     * @param pattern the name, where an asterisk stands for any text
     */
    KumkiFile(String pattern, Place place, String meaning, String mayBeDeleted) {
        this.pattern = pattern;
        this.place = place;
        this.meaning = meaning;
        this.mayBeDeleted = mayBeDeleted;
    }

    /** The name, without the part that varies. */
    public String text() {
        return pattern.replace("*", "");
    }
}
