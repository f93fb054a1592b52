package io.kumki.ha.model;

import io.kumki.dcs.cluster.ServerRole;
import java.time.Duration;
import java.util.Optional;

/**
 * What a standby should follow and how.
 *
 * @param source what kind of source it is
 * @param upstream the server to stream from, if there is one
 * @param archive WAL sources of a standby cluster, if it has any of its own
 * @param applicationName the name at the remote, if the operator has chosen one
 */
public record StandbyTarget(
        Source source,
        Optional<Upstream> upstream,
        Optional<Archive> archive,
        Optional<String> applicationName) {

    public StandbyTarget(Source source, Optional<Upstream> upstream, Optional<Archive> archive) {
        this(source, upstream, archive, Optional.empty());
    }

    /** Where the WAL comes from. */
    public enum Source {
        /** A member of the local cluster. */
        MEMBER,
        /** The remote of a standby cluster; without an upstream its archive only. */
        REMOTE,
        /** The remote, for any member while there is no leader. */
        REMOTE_MEANWHILE,
        /** The archive only. */
        ARCHIVE,
        /**
         * No new upstream: a running standby keeps its last one, and a stopped one its settings.
         */
        LAST,
        /** The last upstream, under an {@code application_name} that no commit waits for. */
        LAST_WITHOUT_CONFIRMING,
        /**
         * The last upstream, with a slot that doesn't exist. Without any upstream, a restarted
         * standby would have no vote.
         */
        LAST_WITHOUT_STREAMING
    }

    /** For a standby that must get no more WAL from a former leader; see {@code NewLeaderRules}. */
    public static final StandbyTarget DETACHED =
            new StandbyTarget(Source.LAST_WITHOUT_STREAMING, Optional.empty(), Optional.empty());

    /** For a voter in a quorum election; see {@code FinalVotes}. */
    public static final StandbyTarget WITHOUT_CONFIRMING =
            new StandbyTarget(Source.LAST_WITHOUT_CONFIRMING, Optional.empty(), Optional.empty());

    public static final StandbyTarget NOBODY =
            new StandbyTarget(Source.LAST, Optional.empty(), Optional.empty());

    public record Archive(
            Optional<String> restoreCommand,
            Optional<String> archiveCleanupCommand,
            Optional<Duration> recoveryMinApplyDelay) {}

    public static StandbyTarget of(Upstream upstream) {
        return new StandbyTarget(Source.MEMBER, Optional.of(upstream), Optional.empty());
    }

    /** Whether the member that follows this leads a standby cluster. */
    public boolean remote() {
        return source == Source.REMOTE;
    }

    public ServerRole role() {
        return remote() ? ServerRole.STANDBY_LEADER : ServerRole.REPLICA;
    }

    /** For messages. */
    public String described() {
        return upstream.map(Upstream::toString)
                .orElse(
                        source == Source.LAST
                                        || source == Source.LAST_WITHOUT_CONFIRMING
                                        || source == Source.LAST_WITHOUT_STREAMING
                                ? "the last upstream"
                                : "the archive");
    }
}
