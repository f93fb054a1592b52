package io.kumki.agent.config.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.Configs;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.dcs.cluster.SettingsCheck;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A value that wouldn't do what it seems to do gets a warning. */
class MisleadingValuesTest {

    @Test
    void aForbiddenRewindOptionGetsAWarningWhereverItIsWritten() throws Exception {
        String yaml = "postgresql: {rewind: [progress, dry-run]}";
        String warning = "postgresql.rewind can't have \"dry-run\"";
        NodeConfig node = Configs.reading(Configs.MINIMAL).config();

        assertThat(
                        List.of(
                                Configs.readingWith(yaml).warnings(),
                                Configs.readingWith("bootstrap: {dcs: {" + yaml + "}}").warnings(),
                                SettingsCheck.findings(Configs.tree(yaml)),
                                EffectiveConfig.merge(node, Configs.tree(yaml)).warnings()))
                .allSatisfy(
                        warnings -> assertThat(warnings).anyMatch(text -> text.contains(warning)));
    }

    @Test
    void aNameWithAStrayBlankGetsAWarning() throws Exception {
        var reading = Configs.readingWith("name: 'n1 '");

        assertThat(reading.config().name()).isEqualTo("n1 ");
        assertThat(reading.warnings()).singleElement().asString().contains("stray blank");
    }

    @Test
    void recoverySettingsThatTheAgentChoosesGetAWarning() throws Exception {
        NodeConfig node =
                Configs.readingWith(
                                """
                                postgresql:
                                  parameters: {primary_conninfo: host=other}
                                  recovery_conf: {recovery_target_name: noon, recovery_target_timeline: latest}
                                """)
                        .config();

        assertThat(EffectiveConfig.merge(node, Map.of()).warnings())
                .map(text -> text.replaceFirst(" is ignored.*", ""))
                .containsExactly(
                        "postgresql.recovery_conf.recovery_target_name",
                        "postgresql.parameters.primary_conninfo");
    }

    @Test
    void aRaceBackoffGetsAWarningUnlessItIsOff() {
        assertThat(SettingsCheck.findings(Map.of("edition", "0.6"))).isEmpty();
        assertThat(SettingsCheck.findings(Map.of("primary_race_backoff", 0))).isEmpty();
        assertThat(SettingsCheck.findings(Map.of("primary_race_backoff", 5)))
                .singleElement()
                .asString()
                .contains("isn't supported");
    }

    @Test
    void tagsThatOtherMembersWouldIgnoreAreNotPublished() throws Exception {
        var reading = Configs.readingWith("tags: {nosync: true, note: " + "x".repeat(4_093) + "}");

        assertThat(reading.config().tags().values()).containsOnlyKeys("nosync");
        assertThat(reading.warnings())
                .singleElement()
                .asString()
                .contains("4096 characters in all, not 1 with 4097");
    }
}
