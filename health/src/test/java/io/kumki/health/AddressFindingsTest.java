package io.kumki.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Member;
import java.util.List;
import org.junit.jupiter.api.Test;

class AddressFindingsTest {

    @Test
    void members_that_share_an_address_are_named() {
        Scene scene = new Scene();
        scene.replace(2, Member.reachedBy(Scene.NAMES.get(2), "http://192.0.2.0:8008/patroni"));

        assertThat(scene.verdict().findings())
                .extracting(Finding::problem)
                .contains(
                        "postgresql0 and postgresql2 have the same restapi.connect_address (192.0.2.0:8008)");
        assertThat(scene.verdict().findings())
                .filteredOn(finding -> finding.problem().contains("have the same"))
                .allMatch(finding -> finding.effects().containsKey(Question.failover));
    }

    @Test
    void the_spelling_of_an_address_does_not_matter() {
        assertThat(HostIdentity.AS_WRITTEN.overlap(List.of("fd00::1"), List.of("FD00:0::0001")))
                .isTrue();
    }
}
