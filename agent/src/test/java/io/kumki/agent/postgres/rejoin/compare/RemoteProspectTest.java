package io.kumki.agent.postgres.rejoin.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where two logs part, by their histories. */
class RemoteProspectTest {

    /** Switch positions, the last number is the timeline that is written. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "1            | 1 100 2         | 100",
                "1 100 2      | 1               | 100",
                "1 100 2      | 1 90 2 200 3    | 90",
                "1 100 2      | 1 100 2 200 3   | 200",
                "1 100 2      | 1 100 3         | 100",
                "1 100 3 9 4  | 1 100 2         | 100",
            })
    void the_logs_part_at_the_first_difference(String one, String other, long expected) {
        assertThat(RemoteProspect.parted(identity(one), identity(other)))
                .isEqualTo(new Lsn(expected));
        assertThat(RemoteProspect.parted(identity(other), identity(one)))
                .isEqualTo(new Lsn(expected));
    }

    private static Source.Identity identity(String text) {
        String[] words = text.strip().split(" +", -1);
        List<Entry> history = new ArrayList<>();
        for (int i = 0; i + 1 < words.length; i += 2) {
            history.add(
                    new Entry(
                            Integer.parseInt(words[i]),
                            new Lsn(Long.parseLong(words[i + 1])),
                            "",
                            Optional.empty(),
                            Optional.empty()));
        }
        return new Source.Identity("7", Integer.parseInt(words[words.length - 1]), history);
    }
}
