package io.kumki.agent.cluster;

import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code make test-all ONLY=upgrade-bench}: prints the longest wait of a pooled client during an
 * upgrade, for two sizes of data.
 */
@Tag("manual")
class UpgradeBenchIT {
    private static final int PAGES_PER_MEGABYTE = 128;

    @ParameterizedTest
    @ValueSource(ints = {100, 5120})
    void measures(int megabytes) throws Exception {
        try (UpgradeCluster it = new UpgradeCluster()) {
            // one row fills a page
            it.start(
                    (yaml, _) ->
                            new YamlFile(yaml).set("postgresql.parameters.fsync", "'on'").text(),
                    Stream.concat(
                                    Stream.of(
                                            "CREATE TABLE bulk (filler text) WITH (fillfactor = 10, autovacuum_enabled = off)"),
                                    Stream.generate(() ->
                                                    "INSERT INTO bulk SELECT repeat('x', 450) FROM generate_series(1, "
                                                            + 20 * PAGES_PER_MEGABYTE
                                                            + ")")
                                            .limit(megabytes / 20))
                            .toArray(String[]::new));
            String size = it.leader.query("SELECT pg_size_pretty(pg_table_size('bulk'))");
            try (Pgbench load = it.poolers.pgbench(16)) {
                String output = it.upgrade(0, "--to=17");
                System.out.printf(
                        "upgrade-bench: %s: %s ms without writes (%s)%n",
                        size,
                        load.finish().assertNoClientNoticed().longestWait().toMillis(),
                        output.replaceAll("(?s).*(Expect about \\d+ s).*", "$1"));
            }
        }
    }
}
