package io.kumki.agent.node;

import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.SyncStandbys;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs when a name stops identifying one standby at the primary, and when that ends. */
public final class NameWarnings implements Companion {

    private static final Logger LOG = LoggerFactory.getLogger(NameWarnings.class);

    private List<String> logged = List.of();

    @Override
    public void afterTurn(Situation s) {
        if (!(s.server().answer().orElse(null) instanceof Answer.Primary primary)) {
            return;
        }
        List<String> problems = SyncStandbys.nameProblems(s, primary);
        for (String problem : problems) {
            if (!logged.contains(problem)) {
                LOG.atWarn().addKeyValue("reason", problem).log("a member's name is ambiguous");
            }
        }
        if (problems.isEmpty() && !logged.isEmpty()) {
            LOG.info("no member's name is ambiguous any more");
        }
        logged = problems;
    }
}
