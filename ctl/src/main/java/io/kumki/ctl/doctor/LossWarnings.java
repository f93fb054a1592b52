package io.kumki.ctl.doctor;

import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.health.FactsJson;
import io.kumki.health.Finding;
import io.kumki.health.UnloggedTables;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says beforehand which unlogged tables and slots a command loses. It writes to the error stream,
 * and never stops the command.
 */
public record LossWarnings(Session session) {

    private static final Logger LOG = LoggerFactory.getLogger(LossWarnings.class);

    public void ofLeaderChange(ClusterView view) {
        view.leaderMember()
                .filter(_ -> view.members().size() > 1)
                .ifPresent(leader -> print(leader, _ -> true));
    }

    public void ofRestore(ClusterView view) {
        view.leaderMember()
                .ifPresent(leader ->
                        print(
                                leader,
                                loss -> loss.code().equals(Optional.of(UnloggedTables.CODE))));
    }

    private void print(Member leader, Predicate<Finding> applies) {
        try {
            ApiAnswer answer =
                    session.api().send(leader, "GET", "facts?losses=true", null, MemberApi.PROBE);
            if (answer.status() == 200) {
                FactsJson.readLosses(answer.json()).stream()
                        .filter(applies)
                        .forEach(loss ->
                                session.console()
                                        .printError(
                                                "Warning: "
                                                        + loss.problem()
                                                        + ". "
                                                        + loss.remedy()));
            }
        } catch (ApiUnreachableException e) {
            // the command itself reports a leader that is down
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("can't ask the leader what would be lost");
        }
    }
}
