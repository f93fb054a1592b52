package io.kumki.ctl.command.configure;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.CommandLineUnderTest.Result;
import io.kumki.ctl.FakeApi;
import io.kumki.ctl.FakeStore;
import io.kumki.ctl.Views;
import io.kumki.dcs.cluster.ClusterView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EditConfigCommandTest {

    @TempDir private Path directory;

    private final FakeStore store = new FakeStore();
    private final CommandLineUnderTest kumkictl = new CommandLineUnderTest((_, _, _, _) -> store);

    @BeforeEach
    void aConfiguration() {
        store.set(
                Views.batman()
                        .config(
                                Map.of(
                                        "ttl",
                                        30,
                                        "loop_wait",
                                        10,
                                        "postgresql",
                                        Map.of("parameters", Map.of("work_mem", "8MB"))))
                        .build());
    }

    private Map<String, Object> stored() {
        return store.view().config().orElseThrow().values();
    }

    private String file(String text) throws IOException {
        return Files.writeString(directory.resolve("change.yml"), text).toString();
    }

    @Test
    void set_shows_what_changes_asks_and_writes() {
        Result result =
                kumkictl.typing("y")
                        .run(
                                "edit-config",
                                "-s",
                                "ttl=20",
                                "--pg",
                                "pg_stat_statements.max=5",
                                "-s",
                                "pause=on");
        assertThat(result.out())
                .isEqualTo(
                        """
                        ---\s
                        +++\s
                        @@ -1,5 +1,7 @@
                         loop_wait: 10
                        +pause: true
                         postgresql:
                           parameters:
                        +    pg_stat_statements.max: 5
                             work_mem: 8MB
                        -ttl: 30
                        +ttl: 20
                        Apply these changes? [y/N]: Configuration changed
                        """);
        assertThat(stored()).containsEntry("ttl", 20).containsEntry("pause", true);
    }

    @Test
    void values_that_members_will_not_take_are_told_before_the_question() {
        Result result =
                kumkictl.typing("n").run("edit-config", "-s", "ttl=-5", "-s", "loop_wait=abc");
        assertThat(result.err())
                .contains(
                        "Warning: ttl: -5 (allowed: a whole number of seconds, at least 5): members"
                                + " take the smallest allowed\n")
                .contains(
                        "Warning: loop_wait: abc (allowed: a whole number of seconds, at least 1):"
                                + " members refuse the whole new configuration");
        assertThat(stored()).containsEntry("ttl", 30);
        kumkictl.run("edit-config", "--force", "-s", "ttl=-5");
        assertThat(stored()).containsEntry("ttl", -5);
    }

    @Test
    void what_members_can_not_hold_is_refused() throws IOException {
        String large = file("notes: " + "x".repeat(1_100_000));
        Result result = kumkictl.run("edit-config", "--force", "--apply", large);
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains("Nothing was changed", "at most 1,048,576 bytes");
        assertThat(stored()).doesNotContainKey("notes");
    }

    @Test
    void a_remote_that_can_not_be_used_is_refused() {
        Result result =
                kumkictl.run("edit-config", "--force", "-s", "standby_cluster.hosts=10.0.0.1");
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains("hosts=10.0.0.1", "Nothing was changed");
        assertThat(stored()).doesNotContainKey("standby_cluster");
    }

    @Test
    void a_new_remote_is_checked_by_the_leader() throws IOException {
        try (FakeApi api = new FakeApi()) {
            store.set(Views.batman().api(api.url()).config(Map.of("ttl", 30)).build());
            api.answers("PUT /config", 428, "5 MB would be lost");
            String[] edit = {"edit-config", "--force", "-s", "standby_cluster.host=h"};
            assertThat(kumkictl.run(edit).err()).contains("5 MB would be lost");
            api.answers("PUT /config", 200, "{}");
            assertThat(kumkictl.run(edit).out()).endsWith("Configuration changed\n");
            assertThat(api.requests())
                    .last()
                    .isEqualTo("PUT /config {\"ttl\": 30, \"standby_cluster\": {\"host\": \"h\"}}");
        }
    }

    @Test
    void null_removes_and_takes_empty_parents_along() {
        kumkictl.run("edit-config", "--force", "--pg", "work_mem=null");
        assertThat(stored()).isEqualTo(Map.of("ttl", 30, "loop_wait", 10));
    }

    @Test
    void no_leaves_everything_and_ends_with_0() {
        Result result = kumkictl.typing("n").run("edit-config", "-s", "ttl=20");
        assertThat(result.exitCode()).isZero();
        assertThat(result.out()).endsWith("Apply these changes? [y/N]: ");
        assertThat(stored()).containsEntry("ttl", 30);
    }

    @Test
    void nothing_to_change_is_told_unless_quiet() {
        assertThat(kumkictl.run("edit-config", "-s", "ttl=30").out()).isEqualTo("Not changed\n");
        assertThat(kumkictl.run("edit-config", "-q", "-s", "ttl=30").out()).isEmpty();
        assertThat(kumkictl.run("edit-config", "--force", "-q", "-s", "ttl=20").out())
                .isEqualTo("Configuration changed\n");
    }

    @Test
    void set_respects_types_and_apply_compares_texts() throws IOException {
        assertThat(kumkictl.run("edit-config", "--force", "--apply", file("ttl: '30'")).out())
                .isEqualTo("Not changed\n");
        assertThat(kumkictl.run("edit-config", "--force", "-s", "ttl='30'").out())
                .contains("-ttl: 30\n+ttl: '30'\n");
    }

    @Test
    void apply_merges_and_replace_replaces() throws IOException {
        String change = file("ttl: 20\nloop_wait: null\nnew: {a: [1, 2]}\n");
        kumkictl.run("edit-config", "--force", "--apply", change);
        assertThat(stored())
                .containsOnlyKeys("ttl", "postgresql", "new")
                .containsEntry("new", Map.of("a", List.of(1, 2)));
        kumkictl.run("edit-config", "--force", "--replace", change);
        assertThat(stored()).containsOnlyKeys("ttl", "new");
    }

    @Test
    void standard_input_can_not_also_confirm() {
        assertThat(kumkictl.typing("ttl: 20").run("edit-config", "--apply", "-", "-q").out())
                .isEqualTo("Use --force option to apply changes\n");
        assertThat(
                        kumkictl.typing("ttl: 20")
                                .run("edit-config", "--apply", "-", "-q", "--force")
                                .out())
                .isEqualTo("Configuration changed\n");
    }

    @Test
    void bad_settings_files_and_missing_keys_are_errors() {
        assertThat(kumkictl.run("edit-config", "-s", "ttl").err())
                .isEqualTo("Error: Invalid parameter setting ttl\n");
        Result missing = kumkictl.run("edit-config", "--apply", "/nonexistent");
        assertThat(missing.exitCode()).isEqualTo(2);
        assertThat(missing.err()).contains("Invalid value for '--apply': '/nonexistent'");
        store.set(ClusterView.EMPTY);
        assertThat(kumkictl.run("edit-config", "-s", "ttl=20").err())
                .isEqualTo("Error: The config key does not exist in the cluster batman\n");
    }

    @Test
    void a_forced_change_is_made_again_after_another_write() {
        writeOnceAfterARead(Map.of("synchronous_mode", true));
        assertThat(kumkictl.run("edit-config", "--force", "-s", "ttl=20").exitCode()).isZero();
        assertThat(stored()).isEqualTo(Map.of("synchronous_mode", true, "ttl", 20));
    }

    @Test
    void a_confirmed_change_or_a_replacement_is_not_made_again() throws IOException {
        writeOnceAfterARead(Map.of("ttl", 25));
        assertThat(kumkictl.typing("y").run("edit-config", "-s", "ttl=20").err())
                .contains("concurrent changes");
        writeOnceAfterARead(Map.of("ttl", 26));
        assertThat(kumkictl.run("edit-config", "--force", "--replace", file("ttl: 20")).err())
                .contains("concurrent changes");
        assertThat(stored()).isEqualTo(Map.of("ttl", 26));
    }

    private void writeOnceAfterARead(Map<String, Object> values) {
        AtomicBoolean written = new AtomicBoolean();
        store.afterEachRead(_ -> {
            if (!written.getAndSet(true)) {
                var _ = store.putConfig(values, OptionalLong.empty());
            }
        });
    }

    @Test
    void a_change_by_somebody_else_meanwhile_is_not_overwritten() {
        store.afterEachRead(view -> store.putConfig(Map.of("ttl", 25), OptionalLong.empty()));
        Result result = kumkictl.run("edit-config", "--force", "-q", "-s", "ttl=20");
        assertThat(result.err())
                .endsWith("Error: Config modification aborted due to concurrent changes\n");
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(stored()).isEqualTo(Map.of("ttl", 25));
    }

    @Test
    void without_options_an_editor_makes_the_change() throws IOException {
        String editor = file("#!/bin/sh\nsed -i s/30/20/ \"$1\"\n");
        Result result = kumkictl.env("EDITOR", "sh " + editor).run("edit-config", "--force");
        assertThat(result.out()).contains("+ttl: 20\n").endsWith("Configuration changed\n");
        Result failing = kumkictl.env("EDITOR", "exit 3; echo").run("edit-config");
        assertThat(failing.err()).isEqualTo("Error: Editor exited with return code 3\n");
    }

    @Test
    void a_refusal_by_etcd_names_its_reason() {
        store.runOutOfSpace();
        assertThat(kumkictl.run("edit-config", "--force", "-s", "ttl=40").err())
                .endsWith("Error: Nothing was changed: etcd at e:1 refused: no space\n");
    }

    @Test
    void the_limit_counts_values_but_not_keys() throws IOException {
        assertThat(applyLogicalSlots(9_990).out()).endsWith("Configuration changed\n");
        assertThat(applyLogicalSlots(10_000).err()).contains("too large", "40,000 values");
    }

    @Test
    void what_show_config_prints_at_the_limit_can_be_stored_again() throws IOException {
        List<String> notes = Collections.nCopies(39_000, "x".repeat(23));
        store.putConfig(Map.of("a", Map.of("notes", notes), "ttl", 30), OptionalLong.empty());
        String shown = kumkictl.run("show-config").out();
        assertThat(shown.length()).isGreaterThan(1 << 20);

        Result result =
                kumkictl.run(
                        "edit-config",
                        "--force",
                        "--replace",
                        file(shown.replace("ttl: 30", "ttl: 40")));

        assertThat(result.out()).endsWith("-ttl: 30\n+ttl: 40\nConfiguration changed\n");
        assertThat(kumkictl.run("edit-config", "--apply", file(shown + shown)).err())
                .contains("is too large: it may have at most 2,097,152 characters");
    }

    @Test
    void a_path_and_its_value_may_have_fifty_levels_together() {
        assertThat(set("a.".repeat(48) + "a=[1]").out()).endsWith("Configuration changed\n");
        assertThat(
                        List.of(
                                "a.".repeat(48) + "a=[[1]]",
                                "a.".repeat(20_000) + "a=1",
                                "a=" + "[".repeat(100_000)))
                .allSatisfy(setting ->
                        assertThat(set(setting).err())
                                .contains("is nested more than 50 levels deep")
                                .hasSizeLessThan(200));
    }

    private Result set(String setting) {
        return kumkictl.run("edit-config", "--force", "-s", setting);
    }

    private Result applyLogicalSlots(int count) throws IOException {
        StringBuilder yaml = new StringBuilder("slots:\n");
        for (int i = 0; i < count; i++) {
            yaml.append("  s")
                    .append(i)
                    .append(": {type: logical, database: a, plugin: pgoutput}\n");
        }
        return kumkictl.run("edit-config", "--force", "--apply", file(yaml.toString()));
    }
}
