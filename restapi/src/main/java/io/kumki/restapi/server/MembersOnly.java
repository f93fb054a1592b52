package io.kumki.restapi.server;

import io.kumki.dcs.cluster.Member;
import io.kumki.restapi.http.Endpoint.Protection;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;

/**
 * The rule of {@code rest_members_only}: a change comes from this machine, from a member's address,
 * or from a client that shows a member's token.
 *
 * @param group the members that can lead this one
 * @param others further members, such as those of other Citus groups
 */
record MembersOnly(List<Member> group, List<Member> others) {

    List<Member> all() {
        return Stream.concat(group.stream(), others.stream()).toList();
    }

    /**
     * Whether the client is admitted without a lookup of the members' addresses.
     *
     * @param shown the client's token, or empty
     */
    boolean admitsAtOnce(InetAddress client, String shown, Protection protection) {
        return client.isLoopbackAddress()
                || (protection == Protection.FAILSAFE && leaderMayLackToken())
                || all().stream()
                        .flatMap(member -> member.addresses().apiToken().stream())
                        .anyMatch(token -> token.matches(shown));
    }

    /** Such a leader can't be recognised behind NAT, and a refusal would stop its primary. */
    private boolean leaderMayLackToken() {
        return group.isEmpty()
                || group.stream().anyMatch(member -> member.addresses().apiToken().isEmpty());
    }
}
