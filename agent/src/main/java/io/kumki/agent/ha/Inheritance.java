package io.kumki.agent.ha;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.util.Optional;

/**
 * The leader key names this member, but this machine never had its lease. Either the previous agent
 * was another program or lost its notes, or another node has the same name.
 */
public final class Inheritance {

    private Inheritance() {}

    /**
     * Whether the server here is the leader's, so that this agent may take over at once. A copy has
     * the leader's name, data and addresses, but the cluster's standbys don't stream from it. In
     * maintenance mode one without standbys may be the leader's, too.
     */
    public static boolean isOurs(Situation s) {
        Optional<LocalServer.Answer> answer =
                s.server().answer().filter(_ -> s.server().primary() || s.followsRemote());
        if (answer.isEmpty()) {
            return false;
        }
        boolean feeds =
                answer.get().info().senders().stream()
                        .filter(sender -> sender.state().equals("streaming"))
                        .map(LocalServer.Sender::applicationName)
                        .anyMatch(name -> isOther(s, name));
        boolean anotherStreams =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .map(Member::status)
                        .anyMatch(status -> status.state().equals("streaming"));
        return feeds || s.paused() && !anotherStreams;
    }

    private static boolean isOther(Situation s, String name) {
        return !name.isEmpty()
                && !name.equals(s.me().value())
                && s.cluster().members().containsKey(new MemberName(name));
    }
}
