package io.kumki.agent.features.image;

import static io.kumki.agent.features.image.FakeContainer.MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.cluster.Site;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemberSiteTest {

    private FakeContainer container;

    @BeforeEach
    void create(@TempDir Path root) throws IOException {
        container = FakeContainer.in(root);
        container.write("zone", "eu-1a");
        container.write("empty", "");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    PATRONI_SITE=a                               | a
                    KUMKI_SITE=007                               | 007
                    DEFAULT_SITE=1                               | 1
                    DEFAULT_SITE_FILE=~/zone                     | eu-1a
                    DEFAULT_SITE=a;KUMKI_SITE=b                  | b
                    DEFAULT_SITE=a;KUMKI_CONFIGURATION={site: b} | b
                    DEFAULT_SITE=                                | ''
                    DEFAULT_SITE_FILE=~/empty                    | ''
                    """)
    void theSiteArrivesAsText(String variables, String site) throws Exception {
        assertThat(container.node(MEMBER + variables).site()).isEqualTo(Site.parse(site));
        assertThat(container.load(MEMBER + variables).warnings()).isEmpty();
    }

    @Test
    void aMissingFileIsAMistake() {
        assertThatThrownBy(() -> container.node(MEMBER + "DEFAULT_SITE_FILE=~/missing"))
                .hasMessageContainingAll("DEFAULT_SITE_FILE", "no such file");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    KUMKI_SITE=a;FAST_FAILOVER=true | ttl: 30                         | prefer_remote
                    DEFAULT_SITE=a                  | synchronous_mode: on            | prefer_remote
                    DEFAULT_SITE=a                  | synchronous_mode: quorum        | prefer_remote
                    KUMKI_SITE=a;FAST_FAILOVER=true | synchronous_cross_site: any     | any
                    DEFAULT_SITE=a                  | synchronous_mode: off           | null
                    DEFAULT_SITE=                   | synchronous_mode: on            | null
                    """)
    void aNewSynchronousClusterWithSitesCommitsAcrossThem(
            String variables, String dynamic, String expected) throws Exception {
        String all =
                MEMBER + variables + ";KUMKI_CONFIGURATION={bootstrap: {dcs: {" + dynamic + "}}}";

        assertThat(
                        String.valueOf(
                                container
                                        .node(all)
                                        .bootstrap()
                                        .dcs()
                                        .get("synchronous_cross_site")))
                .isEqualTo(expected);
    }
}
