package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Machines in several sites. The tables write {@code a-1=1} for {@code a-1=10.0.0.1}. */
class SiteLayoutTest {

    private final Workplace place;

    SiteLayoutTest(@TempDir Path home) {
        place = new Workplace(home);
    }

    @ParameterizedTest
    @ValueSource(strings = {"no", "010", "1e3", "null", "it's", "#1", "a:{{b}}", "zürich", "a=b"})
    void aSiteStaysText(String site) {
        succeed("init shop --no-backups a=1@x b=2@%s --witness w=3@%1$s".formatted(site));
        place.succeed("certificates renew");

        place.install("b");

        assertThat(place.setting("site")).isEqualTo(site);
        assertThat(place.setting("bootstrap.dcs.etcd_sites")).isEqualTo(Map.of("w", site));
        assertThat(place.setting("bootstrap.dcs.synchronous_cross_site"))
                .isEqualTo("prefer_remote");
    }

    @Test
    void aClusterWithoutSitesHasNoWordOfThem() {
        place.init();

        assertThat(place.install("pg-1")).doesNotContain("site");

        assertThat(place.directory().resolve("cluster.yml"))
                .content()
                .doesNotContain("site", "witness");
        assertThat(place.installed("etc/kumki/kumki.yml")).content().doesNotContain("site");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    a-1=1@a a-2=2@a b-1=3@b c-1=4@c | a-1 b-1 c-1 |
                    a-1=1@a a-2=2@a b-1=3@b b-2=4@b --witness w=5@c | a-1 b-1 w |
                    a-1=1 a-2=2 b-1=3 --witness w=5 | a-1 a-2 w |
                    a-1=1@a a-2=2@a b-1=3@b b-2=4@b | a-1 a-2 b-1 | 'a', because 2 of the 3 etcd servers are there. Add a witness in a third site
                    a-1=1@a b-1=3@b | a-1 | 'a', because the only etcd server is there. Add a witness
                    a-1=1@a b-1=3@b --witness w=5@b | a-1 b-1 w | 'b', because 2 of the 3 etcd servers are there. Put the witness w into a third site
                    a-1=1@a a-2=2@a a-3=3@a | a-1 a-2 a-3 | 'a', because all members are there. Add a machine in another site
                    a-1=1@a,group=0 b-1=2,group=0@b c-1=3@c,group=1 c-2=4@c,group=1 | a-1 b-1 c-1 | 'c', because all machines of group 1 are there
                    """)
    void initSpreadsEtcdAndWarns(String machines, String servers, String warning) {
        Result result = succeed("init shop --no-backups " + machines);

        assertThat(etcdServers()).isEqualTo(servers);
        if (warning == null) {
            assertThat(result.err()).isEmpty();
        } else {
            assertThat(result.err())
                    .containsOnlyOnce("wouldn't survive")
                    .contains("site " + warning);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    a=1@ b=2@y | the site of 'a' is ''
                    a=1@x@y | without a comma or @
                    a=1@x b=2 c=3 | missing for b, c
                    a=1@x b=2@y --witness w=3 | missing for w
                    a=1@east b=2@East | differ only in case
                    a=1@dc1 b=2@dc-1 | differ only in case or separators
                    a=fd00::g@x | 'fd00::g', but must be a machine's IP address
                    a=1 --witness w=3 | needs two other machines
                    a=1 b=2 --witness a=3 | name or address of another machine
                    a=1 b=2 --witness w=3,group=1 | serves all groups
                    a=1 b=2 --witness w=3 --etcd https://etcd:2379 | external etcd
                    """)
    void initRefuses(String words, String message) throws IOException {
        place.refuses(message, () -> run("init shop --no-backups " + words));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    a-1=1@a a-2=2@a b-1=3@b | add --witness w=9@c | a-1 b-1 w | 1. .*If a-2 still runs.*2. On w,.*3. Install the other
                    a-1=1@a b-1=3@b | add --witness w=9@c | a-1 b-1 w | 1. On w,.*2. On b-1,.*3. Install the other
                    a-1=1@a b-1=3@b --witness w=9@c | add --witness w=9@c --replaces w | a-1 b-1 w | 1. .*If w still runs.*2. On w,
                    a-1=1@a b-1=3@b --witness w=9@c | add c-1=4@c --replaces w | a-1 b-1 c-1 | 1. .*If w still runs.*2. On the new machine
                    a-1=1@a b-1=3@b c-1=4@c | add --witness w=9@c --replaces c-1 | a-1 b-1 w | 1. If c-1 still runs.*2. On w,.*forget c-1
                    a-1=1@a a-2=2@a b-1=3@b c-1=4@c --witness w=9@d | remove w | a-1 b-1 c-1 | 1. .*If w still runs.*2. On c-1,
                    a-1=1 a-2=2 b-1=3 c-1=4 | move-etcd a-2 c-1 | a-1 b-1 c-1 | 1. .*If a-2 still runs.*2. On c-1,
                    """)
    void etcdMovesWithTheMachines(String machines, String change, String servers, String steps) {
        succeed("init shop --no-backups " + machines);

        Result result = succeed("machine " + change);

        assertThat(etcdServers()).isEqualTo(servers);
        assertThat(result.out()).containsPattern("(?s)\n" + steps);
        assertThat(result.err()).isEmpty();
        assertThat(place.file("w").toFile().exists()).isEqualTo(servers.endsWith("w"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    add c=4 | missing for c
                    add --witness v=4@z | --replaces w
                    remove w | machine add --witness NAME=ADDRESS --replaces w
                    move-etcd a b | one that doesn't
                    move-etcd w a | is the witness
                    site a= | but must be a text
                    site a | NAME=SITE
                    site a=x a=y | each machine once
                    site q=x | there is no machine
                    """)
    void aWrongChangeIsRefused(String change, String message) throws IOException {
        succeed("init shop --no-backups a=1@x b=2@y --witness w=3@z");

        place.refuses(message, () -> run("machine " + change));
    }

    @Test
    void anInstalledMachineGetsItsSiteLater() throws IOException {
        succeed("init shop --no-backups a-1=1 a-2=2 b-1=3 c-1=4");
        place.install("a-1");
        place.refuses("missing for b-1, c-1", () -> run("machine site a-1=no a-2=no"));

        Result result = succeed("machine site a-1=no a-2=no b-1=b c-1=c");

        assertThat(result.err()).contains("kumkictl machine move-etcd a-2 c-1");
        assertThat(place.install("a-1"))
                .contains("systemctl restart kumki", "{synchronous_cross_site: prefer_remote}");
        assertThat(place.setting("site")).isEqualTo("no");
    }

    @Test
    void aCitusGroupHasTheSitesOfTheOtherGroupsEtcdServers() {
        succeed("init shop --no-backups a=1@x,group=0 b=2@y,group=0 c=3@z,group=1 d=4@x,group=1");

        place.install("a");

        assertThat(place.setting("bootstrap.dcs.etcd_sites")).isEqualTo(Map.of("c", "z"));
    }

    private String etcdServers() {
        return place.bundle("a-1").cluster().layout().etcdMachines().stream()
                .map(Machine::name)
                .collect(Collectors.joining(" "));
    }

    private Result run(String words) {
        return place.run(words.replaceAll("(?<!group)=(\\d)\\b", "=10.0.0.$1"));
    }

    private Result succeed(String words) {
        Result result = run(words);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result;
    }
}
