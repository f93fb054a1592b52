package io.kumki.ctl.install.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClusterAccessRulesTest {

    @Test
    void theOperatorsRulesKeepTheirPlaces() {
        List<String> old = rules("( m1 | c1 )");
        List<String> wanted = rules("( m2 | c2 )");

        List<String> updated =
                ClusterAccessRules.updated(rules("( c1 ) ( m1 b | c c1 ) d c1"), old, wanted)
                        .orElseThrow();

        assertThat(updated).isEqualTo(rules("( c1 ) ( b m2 | c c2 ) d c1"));
        assertThat(ClusterAccessRules.updated(updated, old, wanted)).contains(updated);
    }

    @Test
    void aFormerMembersNetworkMovesBehindTheRejection() {
        List<String> old = rules("( m1 m2 | )");

        assertThat(ClusterAccessRules.updated(old, old, rules("( m2 | c1 )")))
                .contains(rules("( m2 | c1 )"));
    }

    @Test
    void aRuleThatTheOperatorHasRemovedStaysAway() {
        assertThat(
                        ClusterAccessRules.updated(
                                rules("( | )"), rules("( | c1 )"), rules("( | c1 c2 )")))
                .contains(rules("( | c2 )"));
    }

    @Test
    void aRewrittenListIsLeftAlone() {
        assertThat(ClusterAccessRules.updated(rules("( a )"), rules("( | )"), rules("( | c1 )")))
                .isEmpty();
    }

    @Test
    void aRecoveryAdmitsTheNewMachinesAndKeepsTheApplications() {
        assertThat(ClusterAccessRules.recovered(rules("( m1 | c3 ) a"), rules("( m2 | c1 )")))
                .contains(rules("( m2 | c3 c1 ) a"));
    }

    /** The signs are the three fixed rules. {@code m1} and {@code c1} admit the same network. */
    private static List<String> rules(String sketch) {
        return Stream.of(sketch.split(" ", -1))
                .flatMap(word ->
                        switch (word) {
                            case "(" -> members("127.0.0.1/32");
                            case "|" ->
                                    Stream.of(
                                            "host all postgres,replicator,rewinder,kumki_pooler all reject");
                            case ")" -> Stream.of("local all postgres peer");
                            case "m1", "m2" -> members(network(word));
                            case "c1", "c2", "c3" -> members(network(word)).limit(1);
                            default -> Stream.of("hostssl all " + word + " all cert");
                        })
                .toList();
    }

    private static String network(String word) {
        return "10.0." + word.charAt(1) + ".0/24";
    }

    private static Stream<String> members(String network) {
        return Stream.of("all all", "replication replicator")
                .map(scope -> "hostssl " + scope + " " + network + " scram-sha-256");
    }
}
