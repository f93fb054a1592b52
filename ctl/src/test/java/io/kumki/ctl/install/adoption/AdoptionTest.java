package io.kumki.ctl.install.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kumki.config.Section;
import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.install.FirstInstallation;
import io.kumki.ctl.install.machine.ClusterAccessRules;
import io.kumki.ctl.install.machine.Inheritance;
import io.kumki.ctl.install.machine.InstallRequest;
import io.kumki.ctl.install.machine.LocalSoftware;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.system.DebianServer;
import io.kumki.ctl.output.OperatorYaml;
import io.kumki.ctl.setup.Adoption;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.BundleFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which servers are adopted, and what the cluster keeps of them. */
class AdoptionTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final String PLAIN =
            """
            {"standby": false, "dataDir": "/data", "accessFile": "", "identFile": "", "settings": {}, "mistakes": [], "passwords": {"postgres": ""},
             "freeTexts": [], "unloggedIn": [], "md5Roles": [], "databases": [], "locales": [], "tablespaces": [], "slots": [], "physicalSlots": [], "ipv6Clients": []}
            """;

    @TempDir static Path home;

    @BeforeAll
    static void init() {
        init(home);
    }

    /** Returns the bundle of the adopted machine. */
    static Bundle init(Path parent) {
        var result =
                new CommandLineUnderTest(
                                (_, _, _, _) -> {
                                    throw new AssertionError("no etcd is needed");
                                })
                        .run(
                                "init",
                                "shop",
                                "pg-1=10.0.0.1",
                                "pg-2=10.0.0.2",
                                "--adopt=pg-1:17",
                                "--backups=/b",
                                "--directory=" + parent.resolve("shop"));
        assertThat(result.exitCode()).as(result.err()).isZero();
        return bundle(parent);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    standby: true | Adopt its primary
                    mistakes: [port] | wait for a restart: port
                    settings: {archive_command: cp %p /a} | archive_command is set
                    settings: {synchronous_standby_names: s} | synchronous_standby_names is set
                    settings: {ssl_ca_file: root.crt} | files of ssl_ca_file
                    md5Roles: [old] | md5 passwords, which the cluster's rules refuse: old
                    passwords: {postgres: "SCRAM-SHA-256$4096:c2FsdA==$a:b"} | as superuser
                    passwords: {replicator: "", kumki_pooler: ""} | roles: replicator, kumki_pooler
                    accessFile: include more.conf | reads another file
                    accessFile: host all a,@admins all md5 | reads another file
                    accessFile: host all all all ldap ldapbindpasswd=x | would show
                    accessFile: host all all 10.0.0.0 255.0.0.0 trust | without a password
                    {settings: {listen_addresses: 10.0.0.1}, accessFile: host all all 0.0.0.0/0 trust} | without a password
                    accessFile: host all all 10.0.0.0/8 ident | without a password
                    ipv6Clients: ["fd00::1"] | use IPv6: fd00::1
                    tablespaces: [fast] | tablespaces: fast
                    slots: [pg_2] | slots: pg_2
                    """)
    void anObstacleIsNamed(String facts, String message) throws IOException {
        assertThat(AdoptionChecks.obstacles(server(facts), bundle(home)))
                .singleElement()
                .asString()
                .contains(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    settings: {archive_mode: "on", archive_command: ""}
                    accessFile: host all "@home" 127.0.0.1/32 trust
                    {settings: {listen_addresses: "*"}, accessFile: host all all all trust}
                    """)
    void theseAreNoObstacles(String facts) throws IOException {
        assertThat(AdoptionChecks.obstacles(server(facts), bundle(home))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    17 main 5432 down postgres /d /l | no running server
                    17 main 5432 online postgres /d /l;17 test 5433 online postgres /e /m | [17/main, 17/test]
                    15 main 5432 online postgres /d /l | adopt is pg-1:17, but the running server is 15/main
                    17 main 5433 online postgres /d /l | pg_conftool 17 main set port 5432
                    17 main 5432 online anna /d /l | the user anna
                    """)
    void onlyTheDescribedServerIsAdopted(String listing, String message) {
        List<DebianServer> servers = DebianServer.parse(listing.replace(';', '\n'));

        assertThatThrownBy(() -> DebianServer.toAdopt(servers, new Adoption("pg-1", 17)))
                .hasMessageContaining(message);
    }

    @Test
    void onlyTheOperatorsOwnSettingsArePassedOn() throws IOException {
        Inheritance kept =
                Inheriting.from(
                        server(
                                "settings: {shared_buffers: 128MB, work_mem: 9MB, data_directory: /d, wal_level: minimal, wal_log_hints: 'off', ssl_cert_file: /mine}"),
                        bundle(home).cluster());

        assertThat(kept.parameters()).isEqualTo(Map.of("work_mem", "9MB"));
        assertThat(kept.replaced()).containsExactly("ssl_cert_file", "wal_level", "wal_log_hints");
    }

    @Test
    void whatMayHoldASecretStaysOutOfTheDynamicConfiguration() throws IOException {
        Inheritance kept =
                Inheriting.from(
                        server(
                                """
                                settings: {app.signing: it's, app.pin_token: '1234', pg_stat_statements.max: '100'}
                                freeTexts: [app.signing]
                                """),
                        bundle(home).cluster());

        assertThat(kept.parameters()).containsOnlyKeys("pg_stat_statements.max");
        assertThat(kept.secretLines()).isEqualTo("app.pin_token = '1234'\napp.signing = 'it''s'\n");
    }

    @Test
    void aFinalRejectionStaysUnlessItCoversEverythingAndStillAdmitsNewMembers() throws IOException {
        ExistingServer server =
                server(
                        """
                        accessFile: |
                          host all admin all reject
                          host all all 0.0.0.0/0 reject
                          host all all 10.9.0.0/16 reject
                          local all all reject
                        """);
        List<String> old = ClusterAccessRules.of(bundle(home));
        List<String> wanted =
                old.stream().map(rule -> rule.replace("10.0.0.0/24", "10.7.0.0/24")).toList();
        List<String> rules =
                new ArrayList<>(Inheriting.from(server, bundle(home).cluster()).accessRules());
        assertThat(rules.subList(4, rules.size()))
                .containsExactly("host all admin all reject", "host all all 10.9.0.0/16 reject");
        rules.addAll(old);

        assertThat(ClusterAccessRules.updated(rules, old, wanted))
                .contains(
                        rules.stream()
                                .map(rule -> rule.replace("10.0.0.0/24", "10.7.0.0/24"))
                                .toList());
    }

    @Test
    void aRejectionBeforeOtherRulesMayRefuseThePoolers() throws IOException {
        ExistingServer server =
                server(
                        "accessFile: \"host all all 0.0.0.0/0 reject\\nlocal replication all peer\"");

        assertThat(Inheriting.from(server, bundle(home).cluster()).rulesAgainstPoolers())
                .containsExactly("host all all 0.0.0.0/0 reject");
    }

    @Test
    void rulesAndValuesReachTheFileAsText() throws IOException {
        ExistingServer server =
                server(
                        """
                        settings: {search_path: '"$user", a: {{name}} #1', jit: 'off'}
                        slots: ['123']
                        identFile: 'staff  /^(.*)@example$  \\1'
                        accessFile: |
                          # a comment
                          host  "a #b",  c   app \\
                             10.0.9.0/24  ldap  ldapprefix="cn= "  # another
                          host all all all reject
                        """);
        Bundle bundle = bundle(home);
        var request =
                new InstallRequest(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        InstallRequest.Occasion.USUAL,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        var files =
                new MachineFiles(
                        bundle,
                        new LocalSoftware(home, home, true),
                        request,
                        Map.of("work_mem", "4MB"),
                        Optional.of(Inheriting.from(server, bundle.cluster())));

        Section bootstrap =
                Section.of(OperatorYaml.parseMapping(files.node(home), "kumki.yml"))
                        .section("bootstrap");

        Section shared = bootstrap.section("dcs").section("postgresql");
        assertThat(shared.textMap("parameters")).containsAllEntriesOf(server.settings());
        assertThat(shared.texts("pg_ident")).containsExactly("staff /^(.*)@example$ \\1");
        assertThat(shared.texts("pg_hba"))
                .containsSubsequence(
                        "hostssl replication replicator 10.0.0.0/24 scram-sha-256",
                        "host \"a #b\",c app 10.0.9.0/24 ldap ldapprefix=\"cn= \"")
                .doesNotContain("host all all all reject")
                .endsWith(ClusterAccessRules.of(bundle).toArray(String[]::new));
        assertThat(bootstrap.section("dcs").get("ignore_slots"))
                .as("an ignored slot wouldn't survive a failover")
                .isNull();
        assertThat(bootstrap.values()).containsOnlyKeys("dcs");
        assertThat(FirstInstallation.sizes(files)).isEqualTo("max_connections=200, work_mem=4MB");
    }

    private static Bundle bundle(Path parent) {
        return Bundle.class.cast(BundleFile.read(parent.resolve("shop/pg-1.kumki")));
    }

    /** The YAML has the facts that differ from those of a plain server. */
    private static ExistingServer server(String yaml) throws IOException {
        ObjectNode changes = JSON.valueToTree(OperatorYaml.parseMapping(yaml, "facts"));
        return new ExistingServer(((ObjectNode) JSON.readTree(PLAIN)).setAll(changes));
    }
}
