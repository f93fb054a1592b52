package io.kumki.agent.features.passwords;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.features.citus.Authinfo;
import io.kumki.agent.features.citus.Primaries;
import io.kumki.dcs.cluster.ReportPhrases;
import io.kumki.ha.procedure.JobResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * The superuser's part in the rotation of a Citus cluster. Its nodes log in to each other with one
 * password, so the coordinator's leader changes it in all groups at once. Calls block.
 */
record SharedSuperuser(CitusSettings citus, PostgresConfig config) {

    /** Why the groups can't change together. Each worker's leader has written its offer by now. */
    Optional<JobResult> obstacle() throws SQLException {
        try (Primaries primaries = Primaries.connect(citus, config)) {
            for (var worker : primaries.byGroup().tailMap(citus.group() + 1).entrySet()) {
                if (RotationJobs.readOffer(worker.getValue()).stream()
                        .noneMatch(verifier -> Verifiers.isNext(verifier, config.superuser()))) {
                    return Optional.of(
                            JobResult.failed(
                                    "group %d %s, or has another next_password for the superuser. %s on all members of all groups, and reload them"
                                            .formatted(
                                                    worker.getKey(),
                                                    ReportPhrases.GROUP_NOT_READY,
                                                    ReportPhrases.NEXT_PASSWORD_DIFFERS)));
                }
            }
        }
        return Optional.empty();
    }

    /**
     * No group commits before all have made the change, so new connections between nodes fail only
     * while the commits follow each other. It can be repeated after a failure.
     */
    void set() throws SQLException {
        Credentials superuser = config.superuser();
        try (Primaries primaries = Primaries.connect(citus, config)) {
            for (Connection primary : primaries.byGroup().values()) {
                RotationJobs.begin(primary);
                RotationJobs.setNext(primary, superuser);
                new Authinfo(primary).rotate(superuser);
            }
            // the coordinator is last, because the workers' changes are what can fail
            for (Connection primary : primaries.byGroup().reversed().values()) {
                primary.commit();
            }
        }
    }
}
