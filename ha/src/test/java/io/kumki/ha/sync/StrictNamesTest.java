package io.kumki.ha.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import io.kumki.ha.model.Situation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which standbys can confirm a commit in strict mode while none is synchronous. */
class StrictNamesTest {
    private static final SyncDemand ANY = SyncDemand.anyStandby(SyncDemand.Kind.ANY);

    private static String setting(Situations given) {
        return SyncStandbys.setting(given.get(), ANY);
    }

    @Test
    void aConnectionThatIsNotAMemberCannotConfirm() {
        assertThat(setting(Situations.leader().without("n3")))
                .isEqualTo("ANY 1 (" + SyncDemand.PLACEHOLDER + ",n2)");
    }

    @Test
    void commitsWaitWithoutAnyOtherMember() {
        assertThat(setting(Situations.leader().without("n2").without("n3")))
                .isEqualTo("ANY 1 (" + SyncDemand.PLACEHOLDER + ")");
    }

    @Test
    void aMemberWithTheTagNosyncCannotConfirm() {
        Tags nosync = Tags.of(Map.of("nosync", true));
        var listed = primary("ANY 1 (" + SyncDemand.PLACEHOLDER + ",n2,n3)", sender("n3", "n3"));

        assertThat(setting(Situations.leader().member("n3", "replica", nosync).answers(listed)))
                .endsWith(",n2)");
    }

    @Test
    void aStandbyWithUnknownTagsIsNotAdded() {
        ClusterStatus retains = new ClusterStatus(Optional.empty(), new TreeMap<>(), List.of("n3"));

        assertThat(setting(Situations.leader().without("n3").status(retains))).endsWith(",n2)");
    }

    @ParameterizedTest
    @ValueSource(strings = {"n3", "ANY 1 (" + SyncDemand.PLACEHOLDER + ",n3,n4)"})
    void aListedStandbyConfirmsAsLongAsItIsConnected(String inForce) {
        var info =
                new LocalServer.ServerInfo(
                        "",
                        Situations.INFO.version(),
                        Situations.INFO.senders(),
                        new LocalServer.SyncSetting(inForce, Checkpointer.HAS_READ),
                        "",
                        Optional.empty());
        var primary = new LocalServer.Answer.Primary(info, 2, Situations.POSITION, List.of());

        assertThat(setting(Situations.leader().without("n3").answers(primary))).endsWith(",n2,n3)");
    }

    @Test
    void consumersWaitForTheNamedStandbysOrForTheChoiceOfOne() {
        assertThat(SyncStandbys.slotsOf("")).isEmpty();
        assertThat(SyncStandbys.slotsOf("\"Pg-2\"")).isEqualTo("pg_2");
        assertThat(SyncStandbys.slotsOf("ANY 1 (n2,\"db.3\")")).isEqualTo("db_3,n2");
        assertThat(SyncStandbys.slotsOf(setting(Situations.leader())))
                .isEqualTo(SyncDemand.PLACEHOLDER);
    }

    @Test
    void theListPromisesNothingAboutOneStandby() {
        assertThat(SyncDemand.parse(setting(Situations.leader()))).isEqualTo(ANY);
    }

    private static LocalServer.Sender sender(String name, String slot) {
        return new LocalServer.Sender(
                "replicator",
                name,
                Optional.of("192.0.2.7"),
                "streaming",
                "sync",
                1,
                Situations.POSITION,
                Situations.POSITION,
                Situations.POSITION,
                slot);
    }

    private static LocalServer.Answer.Primary primary(
            String inForce, LocalServer.Sender... senders) {
        var info =
                new LocalServer.ServerInfo(
                        "",
                        Situations.INFO.version(),
                        List.of(senders),
                        new LocalServer.SyncSetting(inForce, Checkpointer.HAS_READ),
                        "",
                        Optional.empty());
        return new LocalServer.Answer.Primary(info, 2, Situations.POSITION, List.of());
    }

    @Test
    void anotherClientWithAMembersNameCannotConfirmAndIsReported() {
        var primary = primary("n3", sender("n3", "n3"), sender("N3", ""));
        Situations given = Situations.leader().set("synchronous_mode", true).answers(primary);

        assertThat(setting(given)).endsWith(",n2)");
        assertThat(SyncStandbys.nameProblems(given.get(), primary))
                .singleElement()
                .asString()
                .contains("192.0.2.7", "n3");
    }

    @Test
    void anotherClientDoesNotReplaceAStoppedMember() {
        assertThat(
                        setting(
                                Situations.leader()
                                        .without("n3")
                                        .answers(primary("n3", sender("n3", "")))))
                .endsWith(",n2)");
    }

    @Test
    void theServerGetsTheNameThatItShowsForTheMember() {
        String name = "z\u00fcrich" + "x".repeat(70);
        String shown = "zu0252rich" + "x".repeat(53);
        var primary = primary(shown, sender(shown, SlotNames.of(new MemberName(name))));
        Situation s = Situations.leader().member(name, "replica", Tags.NONE).answers(primary).get();

        SyncDemand wanted = SyncChoice.wanted(s, primary);

        assertThat(wanted.names()).containsExactly(name);
        assertThat(SyncStandbys.setting(s, wanted)).isEqualTo(shown);
        assertThat(SyncStandbys.inForce(s, primary)).isEqualTo(wanted);
        assertThat(SyncStandbys.knownToSenders(wanted, primary)).isTrue();
        assertThat(SyncStandbys.having(wanted, Situations.POSITION, primary)).isOne();
    }

    @Test
    void namesThatDifferOnlyAfter63BytesAreReportedAndNotChosen() {
        String shown = "x".repeat(63);
        var primary = primary("", sender(shown, shown));
        Situation s =
                Situations.leader()
                        .member(shown + "1", "replica", Tags.NONE)
                        .member(shown + "2", "replica", Tags.NONE)
                        .get();

        assertThat(SyncChoice.wanted(s, primary)).isEqualTo(SyncDemand.NOBODY);
        assertThat(SyncStandbys.nameProblems(s, primary))
                .singleElement()
                .asString()
                .contains(shown + "1 and " + shown + "2");
    }
}
