package io.kumki.agent.node;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.model.Self;
import java.util.Optional;

/** A member without anything particular. */
public final class PlainSelf {

    private PlainSelf() {}

    public static Self named(MemberName name) {
        return new Self(
                name,
                Member.nameOnly(name).addresses(),
                Tags.NONE,
                true,
                false,
                new Self.RejoinPolicy(false, false, false),
                Self.SlotPolicy.MEMBERS,
                Optional.empty(),
                Optional.empty(),
                false,
                Optional.empty(),
                "CLUSTER",
                Optional.empty(),
                false,
                false,
                false);
    }
}
