package io.kumki.ctl.command.inspect;

import io.kumki.ctl.session.Session;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Names of clusters, shown once or repeatedly until Ctrl-C. */
final class WatchedClusters {

    private static final Logger LOG = LoggerFactory.getLogger(WatchedClusters.class);

    @Parameters(
            arity = "0..*",
            paramLabel = "CLUSTER_NAMES",
            description = "default: the configured cluster")
    private List<String> given = List.of();

    @Mixin private final Repeat repeat = new Repeat();

    boolean anyNamed() {
        return !given.isEmpty();
    }

    /** The clusters meant; none, with a warning, if nothing says which. */
    List<String> names(Session session) {
        if (!given.isEmpty()) {
            return given;
        }
        List<String> scope = session.config().scope().stream().toList();
        if (scope.isEmpty()) {
            LOG.warn("Listing members: No cluster names were provided");
        }
        return scope;
    }

    void forEachRound(Session session, Runnable round) {
        repeat.run(
                session,
                () -> {
                    if (repeat.wanted()) {
                        session.console().clear();
                    }
                    round.run();
                });
    }
}
