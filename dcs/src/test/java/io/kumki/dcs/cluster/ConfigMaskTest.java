package io.kumki.dcs.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.json.JsonText;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigMaskTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'postgresql': {'parameters': {'app.jwt': 'hush'}}}",
                "{'postgresql': {'parameters_replica': {'Archive_Command': 'hush'}}}",
                "{'postgresql': {'recovery_conf': {'restore_command': 'hush'}}}",
                "{'postgresql': {'pg_hba': ['hush', 'hush too'], 'pg_ident_primary': ['hush']}}",
                "{'postgresql': {'callbacks': {'on_start': 'hush'}, 'pre_promote': 'hush'}}",
                "{'postgresql': {'wal_g': {'command': 'hush'}, 'basebackup': [{'a': 'hush'}]}}",
                "{'postgresql': 'hush'}",
                "{'standby_cluster': {'restore_command': 'hush'}}",
                "{'notes': {'deep': ['hush'], 'none': null}}"
            })
    void aHiddenValueComesBackWhenTheMaskIsWritten(String text) {
        Map<?, ?> stored = json(text);

        Map<?, ?> shown = ConfigMask.masked(stored);

        assertThat(shown.toString()).contains("***").doesNotContain("hush");
        assertThat(ConfigMask.restored(shown, stored)).isEqualTo(stored);
    }

    @Test
    void ordinarySettingsStayVisible() {
        Map<?, ?> stored =
                json(
                        """
                        {'ttl': 30, 'slots': {'a': {'type': 'physical'}}, 'standby_cluster': {'host': 'h'},
                         'postgresql': {'use_pg_rewind': true, 'pg_hba': [],
                                        'parameters': {'work_mem': '8MB', 'password_encryption': 'md5'}}}
                        """);
        assertThat(ConfigMask.masked(stored)).isEqualTo(stored);
    }

    @Test
    void aRuleCanBeAddedBesideTheHiddenOnes() {
        assertThat(
                        ConfigMask.restored(
                                json("{'pg_hba': ['c', '***']}"), json("{'pg_hba': ['a', 'b']}")))
                .isEqualTo(json("{'pg_hba': ['c', 'a', 'b']}"));
    }

    @Test
    void theMaskOfAnotherClusterIsRefused() {
        assertThatThrownBy(
                        () -> ConfigMask.restored(json("{'a': {'pg_hba': ['***']}}"), json("{}")))
                .hasMessageStartingWith("a.pg_hba: ");
    }

    @Test
    void aPendingRestartShowsNoCustomValue() {
        ParameterChange change = new ParameterChange("1", "2");
        assertThat(ConfigMask.changes(new TreeMap<>(Map.of("app.key", change, "port", change))))
                .containsEntry("port", change)
                .containsEntry("app.key", new ParameterChange("***", "***"));
    }

    private static Map<?, ?> json(String text) {
        return (Map<?, ?>) Objects.requireNonNull(JsonText.parse(text.replace('\'', '"')));
    }
}
