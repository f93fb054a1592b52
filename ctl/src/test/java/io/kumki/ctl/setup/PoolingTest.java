package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster from {@code init} has poolers only on request, and only in a mode that was named. */
class PoolingTest {

    private static final String INIT = "init shop " + Workplace.MACHINES + " --no-backups";

    private final Workplace place;

    PoolingTest(@TempDir Path home) {
        place = new Workplace(home);
    }

    @Test
    void withoutTheOptionNothingLeadsToAPooler() {
        place.succeed(INIT);

        install("");

        assertThat(place.setting("pgbouncer.enabled")).isEqualTo(false);
        assertThat(file("clients/haproxy.cfg")).content().doesNotContain("5002", "6432");
        assertThat(file("clients/connections.env")).content().doesNotContain("POOLER", "6432");
        assertThat(file("deploy")).content().doesNotContain("pgbackrest pgbouncer");
    }

    @ParameterizedTest
    @ValueSource(strings = {"session", "transaction"})
    void theNamedModeReachesAnAddedMachine(String mode) {
        place.succeed(INIT + " --pooler " + mode);
        place.succeed("machine add pg-1=10.0.0.9 --replaces pg-1");

        install("");

        assertThat(place.setting("pgbouncer.enabled")).isEqualTo(true);
        assertThat(place.setting("pgbouncer.pool_mode")).isEqualTo(mode);
        assertThat(file("clients/haproxy.cfg")).content().contains("bind 127.0.0.1:5002");
        assertThat(file("clients/connections.env")).content().contains("\nPOOLER_URL=");
        assertThat(file("deploy")).content().contains("pgbackrest pgbouncer");
    }

    @Test
    void aMachinesOwnOptionNamesNoMode() {
        place.succeed(INIT);

        install("--pooler");

        assertThat(place.setting("pgbouncer.enabled")).isEqualTo(true);
        assertThat(place.setting("pgbouncer.pool_mode")).isEqualTo("absent");
    }

    @Test
    void aLaterRequestWarnsThatInstalledMachinesNeedAnEdit() throws IOException {
        place.succeed(INIT);
        install("");
        Workplace.edit(file("cluster.yml"), "pooler: false", "pooler: session");
        place.succeed("certificates renew");

        assertThat(install("")).contains("changes pooler from false to session");
        assertThat(file("clients/haproxy.cfg")).content().contains(":5002");
    }

    @Test
    void anUnknownModeCreatesNothing() throws IOException {
        place.refuses("must be session, transaction", () -> place.run(INIT + " --pooler fast"));
    }

    private Path file(String name) {
        return place.directory().resolve(name);
    }

    /** Returns the warnings. */
    private String install(String options) {
        var result =
                Workplace.kumkictl(
                        "install %s --root %s --bin-dir /pg/bin --data-dir /data %s"
                                .formatted(place.file("pg-1"), place.installed(""), options));
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.err();
    }
}
