package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.config.HostPort;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SessionResetTest {

    @Test
    void onlyAPoolerThatAcceptsASearchPathGetsTheLongerReset() {
        assertThat(SessionReset.query(125)).isEqualTo("DISCARD ALL");
        // PgBouncer would close every server connection instead of sending a longer one
        assertThat(SessionReset.query(126)).contains("search_path").hasSizeLessThanOrEqualTo(506);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    120 | server_reset_query_always=0 | false
                    121 | pool_mode=transaction       | false
                    121 | server_reset_query_always=0 | true
                    122 | pool_mode=transaction       | true
                    """)
    void namedStatementsNeedAPoolerThatNoticesTheReset(int pooler, String own, boolean work) {
        assertThat(
                        SessionReset.keepsStatements(
                                new PgBouncerProgram("pgbouncer", pooler), settings(own)))
                .isEqualTo(work);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    126 | 13 | pool_mode=transaction                                     | ''
                    126 | 13 | server_reset_query=RESET ALL                              | search_path default_transaction_read_only
                    126 | 17 | server_reset_query=DISCARD ALL                            | search_path
                    126 | 17 | server_reset_query=DISCARD ALL; pool_mode=session         | search_path
                    126 | 18 | server_reset_query=DISCARD ALL                            | ''
                    126 | 17 | server_reset_query=RESET ALL; server_reset_query_always=0 | ''
                    125 | 17 | server_reset_query=DISCARD ALL                            | ''
                    126 | 17 | track_extra_parameters=search_path, IntervalStyle         | ''
                    126 | 19 | track_extra_parameters=work_mem                           | work_mem
                    124 | 17 | track_extra_parameters=IntervalStyle,search_path          | search_path
                    124 | 18 | track_extra_parameters=search_path                        | ''
                    """)
    void namesWhatTheOperatorsSettingsLose(int pooler, int server, String own, String lost) {
        assertThat(String.join(" ", SessionReset.lost(pooler, server, settings(own))))
                .isEqualTo(lost);
    }

    private static PoolerSettings settings(String own) {
        SortedMap<String, String> parameters = new TreeMap<>();
        for (String setting : own.split("; ", -1)) {
            String[] parts = setting.split("=", 2);
            parameters.put(parts[0], parts[1]);
        }
        return new PoolerSettings(
                "pgbouncer",
                new HostPort("127.0.0.1", 6432),
                Optional.empty(),
                Optional.empty(),
                Duration.ofSeconds(2),
                Duration.ZERO,
                Optional.empty(),
                parameters);
    }
}
