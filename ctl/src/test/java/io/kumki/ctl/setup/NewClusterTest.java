package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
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
    void itIsSynchronousAndEncryptsItsBackups() {
        place.install("pg-1");

        assertThat(place.setting("bootstrap.dcs.synchronous_mode")).isEqualTo(true);
        assertThat(place.installed("etc/pgbackrest.conf"))
                .content()
                .contains("repo1-cipher-type=aes-256-cbc");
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

    @Test
    void anAddedMachineIsTunedAndVerifiesBackups() {
        place.succeed("machine add pg-4=10.0.0.4");

        String printed = place.install("pg-4");

        for (String name : List.of("shared_buffers", "max_slot_wal_keep_size")) {
            assertThat(printed)
                    .containsPattern(name + "=\\d+[MG]B")
                    .contains(name + "=" + place.setting("postgresql.default_parameters." + name));
        }
        assertThat(place.setting("backup.verify.interval_hours")).isEqualTo(168);
        assertThat(place.installed("etc/systemd/system/kumki-logs.path"))
                .content()
                .contains(
                        "PathChanged="
                                + place.setting("postgresql.default_parameters.log_directory"));
    }

    @Test
    void aHungDiskStopsCommitsForHalfAMinute() {
        place.install("pg-1");

        assertThat(place.setting("bootstrap.dcs.default_stall_timeout")).isEqualTo(30);
        assertThat(place.setting("bootstrap.dcs.primary_stall_timeout")).isEqualTo("absent");
    }

    @Test
    void besideAnAdoptedServerNoMachineCreatesACluster() throws IOException {
        adopt("pg-1:17");
        place.succeed("certificates renew");
        place.refuses("which --root can't do", () -> place.install(place.file("pg-1"), ""));

        place.install("pg-2");

        assertThat(place.setting("bootstrap")).isEqualTo("absent");
        assertThat(place.installed("etc/kumki/application.sql")).doesNotExist();
    }

    @Test
    void theReplacementOfTheAdoptedMachineOnlyJoins() throws IOException {
        adopt("pg-1:17");
        place.succeed("machine add pg-1=10.0.0.9 --replaces pg-1");

        place.install("pg-1");

        assertThat(place.setting("bootstrap")).isEqualTo("absent");
    }

    @ParameterizedTest
    @CsvSource({"pg-1,such as pg-1:17", "pg-1:11,12 or newer", "pg-9:17,first machines"})
    void anAdoptionNamesAMachineAndItsVersion(String value, String message) throws IOException {
        adopt(value);

        place.refuses(message, () -> place.run("certificates renew"));
    }

    private void adopt(String value) throws IOException {
        Workplace.edit(
                place.directory().resolve("cluster.yml"),
                "(?m)^pooler:",
                "adopt: '" + value + "'\npooler:");
    }
}
