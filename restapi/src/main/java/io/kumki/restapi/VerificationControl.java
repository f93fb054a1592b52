package io.kumki.restapi;

import io.kumki.dcs.cluster.MemberName;
import io.vertx.core.Future;
import java.util.Optional;

/**
 * This member's test restores. Any thread may call it. A future fails with {@link
 * BackupControl.Refused}.
 */
public interface VerificationControl {

    /** From memory. */
    VerificationStatus status();

    /** From memory. */
    Future<Report> report();

    /** Completes with the verification's id as soon as it has begun. */
    Future<String> start();

    /** Completes with whether one was running, before its files are removed. */
    Future<Boolean> cancel();

    /**
     * @param preferred the member that should verify, if the cluster has a leader
     * @param id of the running verification, or else of the last one since the agent started
     */
    record Report(Optional<MemberName> preferred, Optional<String> id, VerificationStatus status) {}
}
