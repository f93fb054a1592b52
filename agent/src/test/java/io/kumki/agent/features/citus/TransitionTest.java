package io.kumki.agent.features.citus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Rows are written as hosts: the first is the primary with id 1, and a star marks another group.
 */
class TransitionTest {

    private static NodeAddress at(String host) {
        return new NodeAddress(host, 5432);
    }

    private static List<NodeRow> rows(String hosts) {
        List<NodeRow> rows = new ArrayList<>();
        for (String host : hosts.split(" ", -1)) {
            rows.add(
                    new NodeRow(
                            rows.size() + 1,
                            host.startsWith("*") ? 2 : 1,
                            at(host.replace("*", "")),
                            rows.isEmpty() ? NodeRow.Role.PRIMARY : NodeRow.Role.SECONDARY,
                            NodeRow.Metadata.CURRENT,
                            0,
                            true));
        }
        return rows;
    }

    private static GroupLayout layout(String hosts) {
        List<NodeAddress> all = rows(hosts).stream().map(NodeRow::address).toList();
        return new GroupLayout(1, all.getFirst(), all.subList(1, all.size()));
    }

    private static String calls(List<NodeChange> changes) {
        return changes.stream()
                .map(change ->
                        switch (change) {
                            case NodeChange.Add add -> "+" + add.address().host();
                            case NodeChange.Move move -> move.row().id() + "=" + move.to().host();
                            case NodeChange.Remove remove -> "-" + remove.row().address().host();
                        })
                .collect(Collectors.joining(" "));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    nothing changed                   | a b            | a b   | ''
                    a restart ends                    | a-demoted b    | a b   | 1=a
                    a switchover                      | a-demoted b c  | b a c | 2=a 1=b
                    the old primary is still down     | a-demoted b    | b     | 2=a 1=b
                    a failover                        | a b c          | b c   | 1=a-demoted 2=a 1=b
                    a new standby takes the free row  | a b            | b c   | 1=a-demoted 2=c 1=b
                    the old primary goes before it    | a b            | b a c | 1=a-demoted 2=a 1=b
                    the successor had no row          | a b            | c b   | 1=c
                    another group had its address     | a *b           | b     | 1=a-demoted 2=b-demoted 1=b
                    another group has the old address | a-demoted b *a | b     | 2=b-demoted 1=b
                    """)
    void aChangeOfPrimaryOnlyMovesRows(String name, String before, String wanted, String expected) {
        List<NodeRow> rows = rows(before);

        assertThat(calls(Transition.movePrimary(rows, rows.getFirst(), layout(wanted))))
                .isEqualTo(expected);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    nothing changed               | a b c | a c b | ''
                    one joins                     | a     | a b   | +b
                    one leaves                    | a b c | a c   | -b
                    one replaces another          | a b   | a c   | 2=c
                    two replace one               | a b   | a c d | +d 2=c
                    one replaces two              | a b c | a d   | -c 2=d
                    another group's row stays     | a *b  | a     | ''
                    another group has the address | a *b  | a b   | ''
                    """)
    void secondariesFollowTheMembers(String name, String before, String wanted, String expected) {
        assertThat(calls(Transition.secondaries(rows(before), layout(wanted)))).isEqualTo(expected);
    }

    @Test
    void aPrimaryIsDemotedOnce() {
        assertThat(calls(Transition.demote(rows("a").getFirst()))).isEqualTo("1=a-demoted");
        assertThat(Transition.demote(rows("a-demoted").getFirst())).isEmpty();
    }
}
