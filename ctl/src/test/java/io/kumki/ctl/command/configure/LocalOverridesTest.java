package io.kumki.ctl.command.configure;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.FakeStore;
import io.kumki.ctl.Views;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LocalOverridesTest {

    private final CommandLineUnderTest kumkictl;

    LocalOverridesTest(@TempDir Path home) throws IOException {
        String node =
                """
                scope: batman
                name: pg-1
                etcd3: {host: "127.0.0.1:2379"}
                postgresql:
                  pg_hba: [local all all peer]
                  callbacks: {on_start: /bin/true}
                  use_slots: true
                  parameters: {Work_Mem: 8MB, max_connections: 50}
                """;
        FakeStore store = new FakeStore();
        store.set(Views.batman().config(Map.of("ttl", 30)).build());
        kumkictl =
                new CommandLineUnderTest(store.asBatman())
                        .onNodeWith(Files.writeString(home.resolve("kumki.yml"), node));
    }

    @ParameterizedTest
    @CsvSource({
        "pg_hba=[host all all all reject],pg_hba",
        "callbacks.on_stop=/bin/true,callbacks",
        "parameters.work_mem=1MB,parameters.work_mem"
    })
    void anOverriddenChangeSaysSo(String setting, String key) {
        assertThat(edit(setting)).contains("the file of pg-1 overrides postgresql." + key + ",");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "parameters.max_connections=200",
                "parameters.work_mem=8MB",
                "parameters.jit=off",
                "use_slots=false"
            })
    void aChangeThatCountsHasNoWarning(String setting) {
        assertThat(edit(setting)).isEmpty();
    }

    private String edit(String setting) {
        var result = kumkictl.run("edit-config", "--force", "-s", "postgresql." + setting);
        assertThat(result.out()).as(result.err()).contains("Configuration changed");
        return result.err();
    }
}
