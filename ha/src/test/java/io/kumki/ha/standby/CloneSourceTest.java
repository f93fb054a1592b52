package io.kumki.ha.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer.DataDirectory;
import io.kumki.ha.model.Upstream;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Where a copy comes from: members tagged {@code clonefrom} spare the leader. */
class CloneSourceTest {

    private static final Tags OFFERS = Tags.of(Map.of("clonefrom", true));

    private static Optional<String> source(Situations situation) {
        return CloneSources.cloneSource(situation.without(new DataDirectory.Empty()).get())
                .flatMap(Upstream::member)
                .map(MemberName::value);
    }

    @Test
    void theLeaderIfNobodyOffers() {
        assertThat(source(Situations.standby())).contains("n1");
    }

    @Test
    void anOfferingStandbyBeforeAnOfferingLeader() {
        assertThat(
                        source(
                                Situations.standby()
                                        .member("n1", "primary", OFFERS)
                                        .member("n3", "replica", OFFERS)))
                .contains("n3");
    }

    @Test
    void aSourceInTheSameSiteComesFirst() {
        Situations two =
                Situations.standby()
                        .member("n3", "replica", OFFERS)
                        .member("n4", "replica", OFFERS);

        assertThat(source(two.sites("aaab"))).contains("n3");
        assertThat(source(two.sites("abab"))).contains("n4");
        assertThat(source(two.sites("aabb"))).contains("n1");
        assertThat(source(two.without("n4").sites("abc"))).contains("n3");
    }

    @Test
    void neverThisMemberItself() {
        assertThat(source(Situations.standby().member("n2", "replica", OFFERS))).contains("n1");
    }

    @Test
    void theLeaderAgainWhenCopiesFromTheOfferingMembersFail() {
        assertThat(
                        source(
                                Situations.standby()
                                        .member("n3", "replica", OFFERS)
                                        .rejoining(r ->
                                                r.withClone(2, java.util.OptionalLong.empty()))))
                .contains("n1");
    }

    /** A copy of it would be stranded as well. */
    @Test
    void notOneThatIsStranded() {
        Situations situation = Situations.standby().member("n3", "replica", OFFERS);

        assertThat(source(situation.streams("n3", Optional.empty(), 2))).contains("n1");
        assertThat(source(situation.streams("n3", Optional.of("in archive recovery"), 2)))
                .contains("n1");
        assertThat(source(situation.streams("n3", Optional.of("streaming"), 1))).contains("n1");
        assertThat(source(situation.streams("n3", Optional.of("streaming"), 2))).contains("n3");
    }
}
