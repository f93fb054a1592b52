package io.kumki.agent.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import io.kumki.restapi.NodeControl.RestartResult;
import io.vertx.core.Future;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RestartWaitTest {
    private final CommandDesk commands = new CommandDesk();
    private final RestartWait wait = new RestartWait(commands);
    private final Future<RestartResult> result =
            wait.add(ScheduledRestart.Conditions.NONE, Situations.NOW);

    @Test
    void aStandbyThatWasPromotedMeanwhileIsNotRestarted() {
        wait.beforeRules(Situations.standbyWithReader()::get);
        wait.beforeRules(Situations.leader()::get);

        assertThat(result.result()).isInstanceOf(RestartResult.Failed.class);
        assertThat(commands.waiting()).isEmpty();
    }

    @Test
    void aMissingAnswerDoesNotShortenTheWait() {
        Situations mute = Situations.standby().mute(LocalServer.Postmaster.RUNNING);
        wait.beforeRules(Situations.standbyWithReader()::get);
        wait.beforeRules(mute::get);
        assertThat(commands.waiting()).isEmpty();

        wait.beforeRules(mute.at(Situations.NOW + Duration.ofSeconds(15).toNanos())::get);
        assertThat(commands.waiting()).isPresent();
    }

    @Test
    void aServerThatHangsIsRestartedAtOnce() {
        wait.beforeRules(Situations.standby().mute(LocalServer.Postmaster.RUNNING)::get);

        assertThat(commands.waiting()).isPresent();
    }
}
