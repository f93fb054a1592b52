package io.kumki.ha.history;

import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;

/**
 * The leader key names this member, but this machine never had its lease. Either the previous agent
 * was another program or lost its notes, or another node has the same name.
 */
public final class LeaderKeyAdoption {

    private LeaderKeyAdoption() {}

    /**
     * Whether the server here is the leader's, so that this agent may take over at once. A copy has
     * the leader's name, data and addresses, but the cluster's standbys don't stream from it. In
     * maintenance mode one without standbys may be the leader's, too.
     */
    public static boolean isOurs(Situation s) {
        if (!s.server().primary() && !(s.server().standby() && s.followsRemote())) {
            return false;
        }
        boolean anotherStreams =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .anyMatch(Member::streams);
        return feedsMember(s) || s.paused() && !anotherStreams;
    }

    /** Whether another member streams from the local server. */
    public static boolean feedsMember(Situation s) {
        return s.server().answer().stream()
                .flatMap(answer -> answer.info().senders().stream())
                .filter(LocalServer.Sender::sendsWal)
                .anyMatch(sender -> isOther(s, sender.applicationName()));
    }

    private static boolean isOther(Situation s, String name) {
        return !ApplicationNames.same(s.me(), name)
                && s.cluster().members().keySet().stream()
                        .anyMatch(member -> ApplicationNames.same(member, name));
    }
}
