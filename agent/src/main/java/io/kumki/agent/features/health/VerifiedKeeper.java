package io.kumki.agent.features.health;

import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.Verified;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.Verification;
import io.kumki.restapi.VerificationStatus;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies this member's last test restore to etcd, unless a later one is there. Loop's context only.
 */
public final class VerifiedKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(VerifiedKeeper.class);

    private final OperatorStore store;
    private final Supplier<VerificationStatus> status;
    private Optional<Verification> sent = Optional.empty();

    public VerifiedKeeper(OperatorStore store, Supplier<VerificationStatus> status) {
        this.store = store;
        this.status = status;
    }

    /** Doesn't block. After a failure, the next turn tries again. */
    public void afterTurn(Situation s) {
        Optional<Verification> own = status.get().lastVerdict();
        if (own.isEmpty() || own.equals(sent) || s.etcdSilent()) {
            return;
        }
        sent = own;
        Verification last = own.get();
        store.readVerified()
                .compose(old ->
                        old.filter(one -> !one.ended().isBefore(last.ended())).isPresent()
                                ? Future.succeededFuture(true)
                                : store.putVerified(
                                                new Verified(
                                                        last.ended(),
                                                        last.outcome()
                                                                == Verification.Outcome.PASSED,
                                                        old.map(Verified::modRevision).orElse(0L)))
                                        .map(WriteOutcome.Applied.class::isInstance))
                .onComplete(result -> {
                    if (result.failed() || !result.result()) {
                        sent = Optional.empty();
                        LOG.atDebug()
                                .setCause(result.cause())
                                .log(
                                        "the verification's result wasn't written, and will be tried again");
                    }
                });
    }
}
