package io.kumki.dcs.json;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The site in the member key, in {@code status} and in {@code failover}. */
class SiteJsonTest {

    private static final MemberName NAME = new MemberName("n1");
    private static final Member MEMBER = Member.reachedBy(NAME, "http://192.0.2.1:8008/patroni");
    private static final FailoverRequest REQUEST =
            new FailoverRequest(Optional.of(NAME), Optional.empty(), Optional.empty(), 0);

    @ParameterizedTest
    @ValueSource(strings = {"dc1", "010", "1e3", "no", "null", "Zürich \"a\" \\ <b>"})
    void aNameStaysText(String name) {
        Optional<Site> site = Optional.of(new Site(name));
        String member = MemberJson.write(MEMBER.withSite(site));
        String status = StatusJson.write(ClusterStatus.NONE.withCurrentSite(site));
        String request = FailoverJson.write(REQUEST.withSite(site));

        assertThat(member).contains("\"site\":" + JsonText.write(name));
        assertThat(status).contains("\"current_site\":" + JsonText.write(name));
        assertThat(request).contains("\"site\":" + JsonText.write(name));
        assertThat(MemberJson.read(NAME, member, 1).value().site()).isEqualTo(site);
        assertThat(StatusJson.read(status).value().currentSite()).isEqualTo(site);
        assertThat(FailoverJson.read(request, 0).value()).isEqualTo(REQUEST.withSite(site));
    }

    @Test
    void withoutASiteNoKeyHasTheField() {
        assertThat(
                        MemberJson.write(MEMBER)
                                + StatusJson.write(ClusterStatus.NONE)
                                + FailoverJson.write(REQUEST))
                .doesNotContain("site");
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "\"\""})
    void nullAndTheEmptyTextMeanNoSite(String value) {
        assertThat(FailoverJson.read("{\"leader\":\"n1\",\"site\":" + value + "}", 0))
                .isEqualTo(Parsed.fine(REQUEST));
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", "[]", "\" a\""})
    void aWrongSiteSparesTheMemberButVoidsTheRequest(String value) {
        Parsed<Member> member =
                MemberJson.read(NAME, "{\"state\":\"running\",\"site\":" + value + "}", 1);

        assertThat(member.value().status().state()).hasToString("running");
        assertThat(member.value().site()).isEmpty();
        assertThat(member.problems()).singleElement().asString().startsWith("site is not");
        assertThat(StatusJson.read("{\"current_site\":" + value + "}").problems()).hasSize(1);
        assertThat(
                        FailoverJson.read("{\"leader\":\"n1\",\"site\":" + value + "}", 0)
                                .value()
                                .present())
                .isFalse();
    }
}
