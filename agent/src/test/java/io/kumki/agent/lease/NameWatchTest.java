package io.kumki.agent.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.node.ActionPerformerTest;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** This member is n1; its agents have had lease 7. */
class NameWatchTest {

    private static final MemberName ME = new MemberName("n1");
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final long MINE = 7;
    private static final long FOUND = 5;
    private static final long LATER = 9;

    private NameWatch names;
    private long revision = 100;
    private long nanos;

    @BeforeEach
    void anAgentBegins() {
        LeaseKeeper lease =
                new LeaseKeeper(
                        ActionPerformerTest.answering(
                                io.kumki.dcs.ClusterStore.class, new java.util.HashMap<>()),
                        ME);
        lease.continueFrom(
                new LeaseNotes() {
                    @Override
                    public List<Long> read() {
                        return List.of(MINE);
                    }

                    @Override
                    public void write(List<Long> leases) {}
                });
        names = new NameWatch(ME, lease);
    }

    @Test
    void theAgentBeforeThisOneIsNoNamesake() {
        see(leader(FOUND, 90), FOUND);
        publishAndSee(leader(FOUND, 90), MINE);
        see(leader(MINE, 103), MINE);
        see(new Leadership.Vacant(), MINE);

        assertThat(names.other()).isEmpty();
    }

    @Test
    void whoTakesTheLeaderKeyWhileThisAgentRunsIsOne() {
        see(leader(MINE, 90), MINE);
        see(leader(LATER, 101), MINE);

        assertThat(names.other()).get().asString().contains("took the leader key");
    }

    @Test
    void whoRenewsALeaseThatThisAgentFoundIsOne() {
        see(leader(FOUND, 90), MINE);
        nanos += TTL.multipliedBy(2).toNanos();
        see(leader(FOUND, 90), MINE);
        assertThat(names.other()).as("etcd may have begun it anew").isEmpty();

        nanos += 1;
        see(leader(FOUND, 90), MINE);
        assertThat(names.other()).get().asString().contains("renewed it for 60 s");
    }

    @Test
    void aLeaseThatOutlivesAnOutageOfEtcdProvesNothing() {
        see(leader(FOUND, 90), MINE);
        names.etcdFellSilent();
        nanos += TTL.multipliedBy(10).toNanos();
        see(leader(FOUND, 90), MINE);
        assertThat(names.other()).isEmpty();
    }

    @Test
    void whoPutsBackTheKeyThatThisAgentReplacedIsOne() {
        see(new Leadership.Vacant(), FOUND);
        publishAndSee(new Leadership.Vacant(), FOUND);
        assertThat(names.other()).as("a restored etcd does that once").isEmpty();

        publishAndSee(new Leadership.Vacant(), FOUND);
        assertThat(names.other()).get().asString().contains("keeps writing the key");
    }

    /** So a copy that is started, and goes, doesn't end the original. */
    @Test
    void whoCameLaterHasTimeToGo() {
        see(new Leadership.Vacant(), MINE);
        for (int i = 0; i < 4; i++) {
            publishAndSee(new Leadership.Vacant(), LATER);
            see(new Leadership.Vacant(), LATER);
            assertThat(names.other()).isEmpty();
        }
        publishAndSee(new Leadership.Vacant(), LATER);
        assertThat(names.other()).isPresent();
    }

    @Test
    void aCopyThatIsRestartedAgainAndAgainNeverEndsTheLeader() {
        see(leader(MINE, 90), MINE);
        for (int i = 0; i < 20; i++) {
            publishAndSee(leader(MINE, 90), LATER + i);
        }
        assertThat(names.other()).isEmpty();
    }

    @Test
    void anEtcdThatWasSetBackShowsOldKeys() {
        see(leader(MINE, 90), MINE);
        names.published();
        revision = 50;
        see(leader(FOUND, 40), FOUND);
        publishAndSee(leader(MINE, 55), MINE);

        assertThat(names.other()).isEmpty();
    }

    private static Leadership leader(long lease, long modRevision) {
        return new Leadership.Held(ME, 80, modRevision, lease);
    }

    private void publishAndSee(Leadership leadership, long memberLease) {
        names.published();
        see(leadership, memberLease);
    }

    private void see(Leadership leadership, long memberLease) {
        SortedMap<MemberName, Member> members = new TreeMap<>();
        members.put(
                ME,
                new Member(
                        ME,
                        Member.Addresses.NONE,
                        Member.Status.of(ServerState.RUNNING, ServerRole.PRIMARY, ""),
                        Member.WalProgress.UNKNOWN,
                        Tags.NONE,
                        memberLease));
        ClusterView empty = ClusterView.EMPTY.withLeadership(leadership).withMembers(members);
        names.saw(
                new ClusterView(
                        empty.initialize(),
                        leadership,
                        members,
                        empty.config(),
                        empty.failover(),
                        empty.sync(),
                        empty.status(),
                        empty.history(),
                        empty.failsafe(),
                        RestoreState.NONE,
                        ProcedureState.NONE,
                        revision++),
                nanos,
                TTL);
    }
}
