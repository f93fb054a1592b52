package io.kumki.ctl.install.wayout;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.json.MemberJson;
import io.kumki.dcs.json.SyncJson;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the survivor's own etcd server had when it lost its majority. Empty if that server can't be
 * read.
 */
record LastKnown(Optional<MemberName> leader, SyncState sync, List<Member> members) {

    /**
     * @param keys by their names below the cluster's prefix
     */
    static LastKnown of(Map<String, String> keys) {
        List<Member> members = new ArrayList<>();
        keys.forEach((key, value) -> {
            if (key.startsWith("members/")) {
                members.add(
                        MemberJson.read(
                                        new MemberName(key.substring("members/".length())),
                                        value,
                                        0)
                                .value());
            }
        });
        SyncState sync =
                Optional.ofNullable(keys.get("sync"))
                        .map(text -> SyncJson.read(text, 0).value())
                        .orElse(SyncState.NONE);
        return new LastKnown(
                Optional.ofNullable(keys.get("leader")).map(MemberName::new).or(sync::leader),
                sync,
                members);
    }

    /**
     * It never promises that nothing is missing, because the others may have continued without the
     * survivor.
     */
    String missingCommits(MemberName self) {
        if (leader.isEmpty()) {
            return "This machine can't tell which member led last. All commits that %s hadn't received are missing."
                    .formatted(self);
        }
        if (leader.get().equals(self)) {
            return "%s was the leader when it lost contact, so it has all commits until then. If another member led after that, its commits are missing."
                    .formatted(self);
        }
        if (sync.leader().equals(leader) && sync.namesStandby(self) && sync.syncQuorum() == 0) {
            return "%1$s was a synchronous standby of %2$s when it lost contact, so it has all synchronous commits until then. If %2$s continued after that, its later commits are missing."
                    .formatted(self, leader.get());
        }
        return "Commits on %s didn't have to wait for %s, so the last ones may be missing."
                .formatted(leader.get(), self);
    }
}
