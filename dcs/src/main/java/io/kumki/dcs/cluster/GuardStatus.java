package io.kumki.dcs.cluster;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What a member publishes for a fast failover.
 *
 * @param key the secret with which beats to its lease guard are signed; empty if that guard can't
 *     answer any
 * @param unanswered the standbys that don't answer this leader's beats
 * @param silentLeader in strict mode, the leader whose machine this standby finds silent
 */
public record GuardStatus(
        Optional<String> key, List<MemberName> unanswered, Optional<MemberName> silentLeader) {

    private static final Pattern KEY = Pattern.compile("[0-9a-f]{32}");

    /** A key of another form counts as absent, because it is passed on to the guard. */
    public GuardStatus {
        key = key.filter(text -> KEY.matcher(text).matches());
        unanswered = List.copyOf(unanswered);
    }

    /** Without the key, which doesn't belong in a log. */
    @Override
    public String toString() {
        return "GuardStatus[unanswered=" + unanswered + ", silentLeader=" + silentLeader + "]";
    }
}
