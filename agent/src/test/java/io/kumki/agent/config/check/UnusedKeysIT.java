package io.kumki.agent.config.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.config.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which unused keys fail {@code --validate-config}. The real server names its parameters. */
class UnusedKeysIT {

    @Test
    void notesOfADeploymentToolAreWarningsWithoutAHint() throws Exception {
        String yaml = "bootstrap: {dcs: {pg_version: 15, pg_cluster: shop}}\ninventory: {rack: 4}";

        assertThat(findings(yaml)).isEmpty();
        assertThat(Configs.readingWith(yaml).warnings())
                .singleElement()
                .asString()
                .contains("bootstrap.dcs.pg_cluster, bootstrap.dcs.pg_version, inventory;");
    }

    @Test
    void aParameterOutsideItsSectionIsAMistake() throws Exception {
        assertThat(findings("bootstrap: {dcs: {postgresql: {work_mem: 8MB}}}"))
                .singleElement()
                .asString()
                .endsWith("did you mean bootstrap.dcs.postgresql.parameters.work_mem?");
    }

    private static List<String> findings(String yaml) throws Exception {
        return StrictValidator.ofStart(
                        Configs.local(Configs.MINIMAL + yaml).tree(),
                        List.of(),
                        MachineQueries.real(InstalledPostgres.BIN))
                .stream()
                .map(Problem::line)
                .toList();
    }
}
