package io.kumki.agent.features.image;

import static io.kumki.agent.features.image.FakeContainer.MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.check.StrictValidator;
import io.kumki.agent.config.merge.EffectiveConfig;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.HbaLine;
import io.kumki.dcs.cluster.HbaRules;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.restapi.RestConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Combinations of settings that could open a server, lock the agent out or lose data. */
class ImageSafetyTest {

    private FakeContainer container;

    @BeforeEach
    void create(@TempDir Path root) throws IOException {
        container = FakeContainer.in(root);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "PGPASSWORD=secret3",
                "SLAVEPASSWORD=secret3",
                "RECREATE_DATADIR=true",
                "POSTGRES_HOST_AUTH_METHOD=trust",
                "POSTGRES_UID=54321",
                "POSTGRES_INITDB_WALDIR=~/wal",
                "PGDATA=~/elsewhere",
                "DATADIR=~/elsewhere"
            })
    void aRefusedVariableIsOnlyAWarningForAnExistingDatabase(String variable) throws Exception {
        assertThat(container.load(MEMBER + variable).problems()).isNotEmpty();
        container.write("var/lib/postgresql/data/PG_VERSION", "17");

        assertThat(container.postgres(MEMBER + variable)).isEqualTo(container.postgres(MEMBER));
        assertThat(container.load(MEMBER + variable).warnings().toString())
                .contains(variable.replaceFirst("=.*", ""), "The variable is ignored")
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALLOW_IP_RANGE=10.0.0.0/33",
                "FORCE_SSL=ture",
                "PATRONI_ENABLE=true",
                "POSTGRES_PASSWORD_FILE=~/missing",
                "PGDATA=~/var/lib/postgresql/other"
            })
    void aVariableThatProtectsAnExistingDatabaseIsNeverIgnored(String variable) throws Exception {
        container.write("var/lib/postgresql/data/PG_VERSION", "17");

        assertThatThrownBy(() -> container.node(variable))
                .hasMessageContaining(variable.replaceFirst("=.*", ""));
    }

    @Test
    void aKeyThatWasMadeGroupWritableIsCorrected() throws Exception {
        String directory = "var/lib/postgresql/.kumki/tls";
        container.write(directory + "/server.crt", "certificate");
        Path key = container.write(directory + "/server.key", "key");
        Files.setAttribute(key, "unix:mode", 0660);

        assertThat(container.load("FORCE_SSL=true").problems()).isEmpty();
        Tls.ensureCertificate(container.root().resolve(directory), "db");

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
                .isEqualTo("rw-------");
        assertThat(key).hasContent("key");
    }

    @Test
    void aSingleServerTakesChangesOnlyFromItself() throws Exception {
        RestConfig rest = container.node("").rest();
        assertThat(rest.allowlist().entries()).containsExactly("127.0.0.1", "::1");
        assertThat(rest.allowlist().includeMembers()).isTrue();
        assertThat(StrictValidator.validate(container.load(""), true, ""))
                .noneMatch(problem -> problem.path().contains("allowlist"));
    }

    @Test
    void aRestrictedClusterTakesChangesOnlyFromMembers() throws Exception {
        RestConfig rest = container.node(MEMBER + "ALLOW_IP_RANGE=10.0.0.0/8").rest();
        assertThat(rest.allowlist().includeMembers()).isTrue();
        assertThat(rest.allowlist().entries()).as("an entry would block POST /failsafe").isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                MEMBER,
                "KUMKI_RESTAPI_ALLOWLIST=10.0.0.0/8",
                "KUMKI_RESTAPI_USERNAME=u;KUMKI_RESTAPI_PASSWORD=p"
            })
    void otherRestSettingsStay(String variables) throws Exception {
        RestConfig rest = container.node(variables).rest();
        assertThat(rest.allowlist().entries()).doesNotContain("127.0.0.1");
        assertThat(rest.allowlist().includeMembers()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PGDATA", "POSTGRES_INITDB_WALDIR"})
    void theAnonymousVolumeAroundMountedDataIsRefused(String name) throws Exception {
        String outer = "2 1 8:1 /volumes/%s/_data ~/var/lib/postgresql rw\n";
        String anonymous = outer.replace("%s", "0f".repeat(32));
        String data = "3 2 8:1 /volumes/db/_data ~/var/lib/postgresql/data rw\n";
        String beside = name + "=~/var/lib/postgresql/other";

        container.write("proc/self/mountinfo", anonymous + data);
        assertThatThrownBy(() -> container.node(beside)).hasMessageContaining("isn't in a volume");
        assertThat(container.load("PGDATA=~/var/lib/postgresql/data/pgdata").problems()).isEmpty();

        container.write("proc/self/mountinfo", outer.replace("%s", "named") + data);
        assertThat(container.load(beside).problems()).isEmpty();
        container.write("proc/self/mountinfo", anonymous);
        assertThat(container.load(beside).problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "KUMKI_CONFIGURATION=postgresql: {authentication: {superuser: {password: own}}}",
                "PATRONI_SUPERUSER_PASSWORD=own",
                "PGPASSWORD=own"
            })
    void pgpasswordReplacesNoOtherPassword(String variable) throws Exception {
        assertThat(container.postgres("PGPASSWORD=client;" + variable).superuser().password())
                .contains("own");
    }

    @Test
    void aDynamicHbaFileAppliesUnlessVariablesRestrictAccess() throws Exception {
        Map<String, String> files = Map.of("hba_file", "/h", "ident_file", "/i");
        assertThat(merged("", files).postgres().parameters()).containsAllEntriesOf(files);

        EffectiveConfig restricted = merged("ALLOW_IP_RANGE=10.0.0.0/8", files);
        assertThat(restricted.postgres().parameters()).doesNotContainKeys("hba_file", "ident_file");
        assertThat(restricted.warnings()).anyMatch(text -> text.startsWith("hba_file is ignored"));
    }

    @Test
    void anExistingClusterKeepsTheImagesRulesAndIsWarned() throws Exception {
        EffectiveConfig existing =
                EffectiveConfig.merge(
                        container.node(MEMBER),
                        Map.of("postgresql", Map.of("pg_hba", List.of("host all all all reject"))));

        assertThat(existing.postgres().pgHba()).isEqualTo(container.postgres(MEMBER).pgHba());
        assertThat(existing.parameterProblems())
                .anyMatch(text -> text.contains("set dynamic_pg_hba: true"));
        assertThat(merged(MEMBER, Map.of()).warnings()).noneMatch(text -> text.contains("pg_hba"));
    }

    @Test
    void aNewClustersRulesApplyButAdmitTheAgentAndStandbys() throws Exception {
        EffectiveConfig config =
                withRules(
                        "",
                        "host all app 10.0.0.0/8 md5",
                        "local all all reject",
                        "host all all all reject");
        HbaRules rules = HbaRules.configured(config.postgres().pgHba());

        assertThat(rules.locksOutClient("shop", "app", Optional.of("10.0.0.1"))).isFalse();
        assertThat(rules.locksOutClient("shop", "app", Optional.of("127.0.0.1"))).isTrue();
        assertThat(rules.locksOutClient("shop", "postgres", Optional.of("10.0.0.1"))).isTrue();
        assertThat(rules.locksOutClient("shop", "postgres", Optional.of("127.0.0.1"))).isFalse();
        assertThat(rules.locksOutClient("shop", "postgres", Optional.empty())).isFalse();
        assertThat(config.postgres().pgHba())
                .contains("host replication \"replicator\" all scram-sha-256");
        assertThat(config.postgres().pgIdent())
                .containsAll(container.postgres(MEMBER).pgIdent())
                .endsWith("map a b");
        assertThat(config.parameterProblems()).isEmpty();
    }

    @Test
    void theClustersRulesCanRestrictReplication() throws Exception {
        assertThat(withRules("", "host replication all 10.0.0.0/8 md5").postgres().pgHba())
                .noneMatch(rule -> HbaLine.of(rule).address().equals("all"));
    }

    @Test
    void theClustersRulesDoNotUndoAVariablesRestriction() throws Exception {
        String open = "host all all all trust";
        EffectiveConfig ranged = withRules("ALLOW_IP_RANGE=10.0.0.0/8", open);

        assertThat(withRules("FORCE_SSL=true", open).postgres().pgHba())
                .containsSubsequence("hostnossl all all all reject", open);
        assertThat(ranged.postgres().pgHba()).doesNotContain(open);
        assertThat(ranged.parameterProblems()).anyMatch(text -> text.contains("ALLOW_IP_RANGE"));
    }

    @Test
    void aRolesRulesCountLikeTheClusters() throws Exception {
        String open = "host all all all trust";
        Map<String, Object> dynamic =
                Map.of(
                        "dynamic_pg_hba",
                        true,
                        "postgresql",
                        Map.of("pg_hba_replica", List.of(open)));
        EffectiveConfig framed =
                EffectiveConfig.merge(container.node(MEMBER + "FORCE_SSL=true"), dynamic);
        EffectiveConfig ranged =
                EffectiveConfig.merge(
                        container.node(MEMBER + "ALLOW_IP_RANGE=10.0.0.0/8"), dynamic);

        assertThat(framed.postgres().in(ServerRole.REPLICA).pgHba())
                .containsSubsequence("hostnossl all all all reject", open);
        assertThat(framed.postgres().pgHba()).isNotEmpty().doesNotContain(open);
        assertThat(ranged.postgres().in(ServerRole.REPLICA).pgHba()).doesNotContain(open);
        assertThat(ranged.parameterProblems())
                .anyMatch(text -> text.matches(".*pg_hba_replica .*ALLOW_IP_RANGE.*"));
    }

    private EffectiveConfig withRules(String variables, String... rules) throws Exception {
        NodeConfig node = container.node(MEMBER + variables);
        Map<String, Object> dynamic = new HashMap<>(node.bootstrap().dcs());
        dynamic.put("postgresql", Map.of("pg_hba", List.of(rules), "pg_ident", List.of("map a b")));
        return EffectiveConfig.merge(node, dynamic);
    }

    @Test
    void aClusterWithoutRestSettingsIsLimitedToMembers() throws Exception {
        NodeConfig node = container.node(MEMBER);

        assertThat(node.rest().isUnprotected()).isTrue();
        assertThat(EffectiveConfig.merge(node, Map.of("ttl", 30)).settings().restMembersOnly())
                .isTrue();
    }

    @Test
    void aNewClusterTakesAccessRulesFromItsConfiguration() throws Exception {
        Map<String, Object> first = container.node(MEMBER).bootstrap().dcs();

        assertThat(first).doesNotContainKey("edition");
        assertThat(ClusterSettings.of(first).dynamicPgHba()).isTrue();
    }

    @Test
    void theVariableForEditionsCreatesNoCluster() {
        assertThatThrownBy(() -> container.node(MEMBER + "KUMKI_EDITION=0.6"))
                .hasMessageContainingAll("KUMKI_EDITION", "remove the variable");
    }

    @Test
    void theImagesRulesKeepTheirUserMap() throws Exception {
        assertThat(merged("", Map.of("ident_file", "/i")).postgres().parameters())
                .doesNotContainKey("ident_file");
    }

    @Test
    void aSingleServerTakesItsParametersIntoTheCluster() throws Exception {
        EffectiveConfig single = merged("POSTGRESQL_MAX_CONNECTIONS=200", Map.of("jit", "off"));
        assertThat(
                        EffectiveConfig.merge(container.node(MEMBER), single.dynamic())
                                .postgres()
                                .parameters())
                .containsEntry("max_connections", "200")
                .containsEntry("jit", "off");
    }

    private EffectiveConfig merged(String variables, Map<String, String> dynamic) throws Exception {
        return EffectiveConfig.merge(
                container.node(variables), Map.of("postgresql", Map.of("parameters", dynamic)));
    }
}
