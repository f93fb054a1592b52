package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What new clusters get, and what the clusters of older releases keep. */
class NewClusterTest {

    private static final String CLIENTS_RULE = "hostssl all all 10.0.1.0/24 scram-sha-256";

    private final Workplace place;

    NewClusterTest(@TempDir Path home) {
        place = new Workplace(home);
        place.init();
    }

    @Test
    void theAccessRulesBeginInTheDynamicConfiguration() {
        place.install("pg-1");

        assertThat(place.setting("bootstrap.dcs.postgresql.pg_hba").toString())
                .contains(CLIENTS_RULE);
        assertThat(place.setting("postgresql.pg_hba")).isEqualTo("absent");
    }

    @ParameterizedTest
    @CsvSource({"pg-4,''", "pg-2,--new-etcd"})
    void aMachineThatJoinsHasNoRulesOfItsOwn(String machine, String options) {
        place.succeed("machine add pg-4=10.0.0.4");

        assertThat(place.install(place.file(machine), options).exitCode()).isZero();

        assertThat(place.installed("etc/kumki/kumki.yml")).content().doesNotContain("hostssl");
    }

    @ParameterizedTest
    @CsvSource({"pg-1,''", "pg-4,''", "pg-2,--new-etcd", "pg-2,--recover"})
    void aMachineOfAnOlderClusterHasItsOwnRules(String machine, String options) throws IOException {
        setEdition("");
        place.succeed("machine add pg-4=10.0.0.4");

        assertThat(place.install(place.file(machine), options).exitCode()).isZero();

        assertThat(place.setting("postgresql.pg_hba").toString()).contains(CLIENTS_RULE);
        assertThat(place.setting("bootstrap.dcs.postgresql.pg_hba")).isEqualTo("absent");
        assertThat(place.directory().resolve("cluster.yml")).content().doesNotContain("edition");
    }

    @Test
    void anUnknownEditionIsRefused() throws IOException {
        setEdition("edition: 9");

        place.refuses("edition is 9", () -> place.run("certificates renew"));
    }

    private void setEdition(String line) throws IOException {
        Workplace.edit(place.directory().resolve("cluster.yml"), "edition: 2", line);
    }
}
