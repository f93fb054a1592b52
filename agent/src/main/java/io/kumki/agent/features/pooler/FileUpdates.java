package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.common.background.Background;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.Runs;
import io.vertx.core.AsyncResult;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the updates of {@link SharedFiles} beside the loop, one at a time. On the loop's context.
 */
final class FileUpdates {

    private static final Logger LOG = LoggerFactory.getLogger(FileUpdates.class);

    private final Pooler.Parts parts;
    private final ModeSearch files;
    private final Serving serving;
    private final Holds holds;
    private final Consumer<SharedFiles.Revision> done;
    private boolean running;
    private @Nullable Runnable next;

    FileUpdates(
            Pooler.Parts parts,
            ModeSearch files,
            Serving serving,
            Holds holds,
            Consumer<SharedFiles.Revision> done) {
        this.parts = parts;
        this.files = files;
        this.serving = serving;
        this.holds = holds;
        this.done = done;
    }

    void request(Situation s, SharedFiles.Usage usage) {
        Optional<PoolerSettings> settings = parts.node().get().pooler();
        PostgresConfig postgres = parts.postgres().get();
        next = running ? () -> request(s, usage) : null;
        boolean impossible =
                settings.isEmpty()
                        || SharedFiles.secretUndecided(
                                settings.get().authPassword(),
                                postgres.replication(),
                                postgres.superuser());
        // while clients wait, nothing else competes for the server
        if (running || impossible || holds.has(Holds.FOR_PRIMARY)) {
            return;
        }
        running = true;
        SharedFiles.Inputs inputs = inputs(s, settings.get(), postgres);
        Background.virtual("pooler-files")
                .call(() -> files.update(inputs, usage), parts.clock()::execute)
                .onComplete(this::ended);
    }

    private void ended(AsyncResult<SharedFiles.Revision> written) {
        running = false;
        if (written.failed()) {
            LOG.atError()
                    .setCause(written.cause())
                    .log("can't update the pooler's files; the next loop iteration tries again");
            return;
        }
        done.accept(written.result());
        if (next != null) {
            next.run();
        }
    }

    private SharedFiles.Inputs inputs(
            Situation s, PoolerSettings settings, PostgresConfig postgres) {
        // a new cluster's primary gets the login role once it leads, and the port opens after that
        boolean settled =
                serving.admitsClients(s)
                        && !holds.byProcedure()
                        && (serving.now() || s.server().standby() || s.paused());
        boolean allowed =
                s.cluster().procedure().isEmpty()
                        || Runs.open(s, ProcedureKind.PASSWORD_ROTATION)
                                .filter(ProcedureRun::active)
                                .isPresent();
        return new SharedFiles.Inputs(
                settings,
                postgres,
                s.server()
                        .answer()
                        .filter(_ -> settled)
                        .map(answer -> answer.info().postmasterStartTime()),
                settled && serving.now() && s.server().primary() && !s.paused() && allowed,
                s.cluster().reserve().equals(Optional.of(s.me())));
    }
}
