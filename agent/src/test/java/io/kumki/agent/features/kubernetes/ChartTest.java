package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rendered objects. {@code make test-all ONLY=kubernetes} runs them. */
@Timeout(60)
@Tag("extra")
class ChartTest {

    private static final String MEMBERS = "/StatefulSet/shop/spec/template";
    private static final String ETCD = "/StatefulSet/shop-etcd/spec/template";
    private static final String OPTIONS =
            "pgbouncer.enabled=true,postgrest.enabled=true,monitoring.podMonitor=true,monitoring.exporter.enabled=true,database.version=17,zones.readNodes=true,"
                    + "walg.enabled=true,walg.s3.bucket=safe,walg.s3.endpoint=s3.invalid,walg.existingSecret=keys,walg.caSecret=ca,walg.options.repo1-bundle=true";

    @Test
    void lintFindsNothing() throws Exception {
        for (String values : List.of("", OPTIONS)) {
            Helm.Result lint = Helm.run("lint", "--strict", Helm.CHART, "--set", values);
            assertThat(lint.code()).as(lint.output()).isZero();
        }
    }

    @Test
    void theDefaultIsASynchronousClusterWhoseAgentsOwnTheSlices() throws Exception {
        JsonNode all = Helm.render("");

        for (String name : List.of("shop", "shop-etcd")) {
            assertThat(text(all, "/StatefulSet/" + name + "/spec/replicas")).isEqualTo("3");
            assertThat(text(all, "/StatefulSet/" + name + "/spec/podManagementPolicy"))
                    .isEqualTo("Parallel");
            assertThat(
                            all.requiredAt(
                                    "/PodDisruptionBudget/" + name + "/spec/selector/matchLabels"))
                    .isEqualTo(all.at("/StatefulSet/" + name + "/spec/template/metadata/labels"));
        }
        for (String name : List.of("shop-primary", "shop-standbys")) {
            assertThat(all.requiredAt("/Service/" + name + "/spec").has("selector")).isFalse();
            assertThat(all.requiredAt("/EndpointSlice/" + name).has("endpoints")).isFalse();
            assertThat(variables(all, MEMBERS).get("KUMKI_CONFIGURATION")).contains(name);
            assertThat(all.at("/Role/shop-member/rules/0/resourceNames"))
                    .extracting(JsonNode::asText)
                    .hasSize(2)
                    .contains(name);
        }
        assertThat(text(all, "/ConfigMap/shop-contents/data/SETUP_DYNAMIC"))
                .contains("\"synchronous_mode\":true", "\"fast_failover\":true");
        assertThat(all.at("/Secret/shop-passwords/data")).isEmpty();
        assertThat(Helm.render("")).isEqualTo(all);
        assertThat(
                        text(
                                all,
                                "/Secret/shop-passwords/metadata/annotations/helm.sh~1resource-policy"))
                .isEqualTo("keep");
    }

    @Test
    void everyPodIsRestrictedAndKeepsItsEntryPoint() throws Exception {
        assertThat(Helm.render(OPTIONS).findParents("containers"))
                .hasSize(7)
                .allSatisfy(pod -> {
                    assertThat(text(pod, "/securityContext/runAsNonRoot")).isEqualTo("true");
                    assertThat(text(pod, "/securityContext/fsGroup")).isEqualTo("999");
                    assertThat(text(pod, "/securityContext/seccompProfile/type"))
                            .isEqualTo("RuntimeDefault");
                    for (JsonNode container : pod.findParents("image")) {
                        assertThat(text(container, "/securityContext/readOnlyRootFilesystem"))
                                .isEqualTo("true");
                        assertThat(text(container, "/securityContext/allowPrivilegeEscalation"))
                                .isEqualTo("false");
                        assertThat(text(container, "/securityContext/capabilities/drop/0"))
                                .isEqualTo("ALL");
                        assertThat(container.has("command")).isFalse();
                    }
                });
    }

    @Test
    void everyPodTakesLabelsAnnotationsAndResources() throws Exception {
        StringBuilder values =
                new StringBuilder(OPTIONS + ",monitoring.exporter.resources.limits.cpu=3");
        for (String part : List.of("", "etcd.", "jobs.", "postgrest.")) {
            values.append(
                    ",%1$spodLabels.team=a,%1$spodAnnotations.mesh=none,%1$sresources.limits.cpu=3"
                            .formatted(part));
        }

        assertThat(Helm.render(values.toString()).findValues("template"))
                .hasSize(7)
                .allSatisfy(pod -> {
                    assertThat(text(pod, "/metadata/labels/team")).isEqualTo("a");
                    assertThat(text(pod, "/metadata/annotations/mesh")).isEqualTo("none");
                    assertThat(pod.findParents("image"))
                            .map(container -> text(container, "/resources/limits/cpu"))
                            .containsOnly("3");
                });
    }

    @Test
    void onlyOpenShiftGetsItsRightAndAssignsTheUser() throws Exception {
        String right = "endpointslices/restricted";

        assertThat(onOpenShift(OPTIONS))
                .contains(right, "privkey.pem")
                .doesNotContain("runAsUser", "runAsGroup", "\"fsGroup\"");
        assertThat(onOpenShift("openShift=true,podSecurityContext.runAsUser=1000650000"))
                .contains("\"runAsUser\":1000650000");
        assertThat(onOpenShift("keepUserIds=true")).contains(right, "\"runAsUser\":999");
        assertThat(onOpenShift("openShift=false"))
                .contains("\"runAsUser\":999")
                .doesNotContain(right);
        assertThat(Helm.render("").toString()).doesNotContain(right);
    }

    @Test
    void theImagesHaveTheChartsVersion() throws Exception {
        String version =
                Files.readString(Path.of(Helm.CHART, "Chart.yaml"))
                        .replaceFirst("(?s).*\nappVersion: (\\S+).*", "$1");

        assertThat(Helm.render("").findValuesAsText("image"))
                .containsOnly("kumki:" + version, "kumki-tools:" + version);
    }

    @Test
    void newVolumesGrowUnlessThatIsTurnedOff() throws Exception {
        assertThat(Helm.render("").toString()).contains("persistentvolumeclaims", "grow-volumes");
        assertThat(Helm.render("growNewVolumes=auto")).isEqualTo(Helm.render(""));
        assertThat(Helm.render("growNewVolumes=false").toString())
                .doesNotContain("persistentvolumeclaims", "initContainers");
    }

    @Test
    void optionsReachTheirObjectsAndLeaveEtcdAlone() throws Exception {
        JsonNode all =
                Helm.render(
                        OPTIONS,
                        "monitoring.rules=../docs/monitoring/alerts.yml,monitoring.dashboard=../docs/monitoring/grafana-dashboard.json");

        assertThat(variables(all, MEMBERS))
                .containsEntry("PG_VERSION", "17")
                .containsEntry("BACKUP_ENABLED", "true")
                .containsEntry("PGBACKREST_REPO1_S3_BUCKET", "safe")
                .containsEntry("PGBACKREST_REPO1_PATH", "/default/shop")
                .containsEntry("PGBACKREST_REPO1_BUNDLE", "y")
                .containsKey("PGBACKREST_REPO1_STORAGE_CA_FILE");
        assertThat(text(all, "/Service/shop-pooler/spec/ports/0/port")).isEqualTo("6432");
        assertThat(variables(all, "/Deployment/shop-postgrest/spec/template"))
                .containsEntry("PGRST_DB_ANON_ROLE", "anon")
                .hasEntrySatisfying(
                        "PGRST_DB_URI",
                        uri ->
                                assertThat(uri)
                                        .startsWith(
                                                "postgresql://authenticator@shop-primary/app?"));
        assertThat(text(all, "/ConfigMap/shop-contents/data/SETUP_POSTGREST_PASSWORD_FILE"))
                .endsWith("/postgrest-password");
        assertThat(all.at("/PrometheusRule/shop-monitoring/spec").findValuesAsText("alert"))
                .contains("KumkiNoLeader");
        assertThat(text(all, "/ConfigMap/shop-monitoring/data/kumki.json")).contains("\"panels\"");
        assertThat(text(all, "/PodMonitor/shop-monitoring/spec/podMetricsEndpoints/0/port"))
                .isEqualTo("rest");
        assertThat(all.requiredAt(ETCD)).isEqualTo(Helm.render("").at(ETCD));
    }

    @Test
    void thePoolerGetsOnlyTheSettingsThatAreNamed() throws Exception {
        String named =
                ",pgbouncer.poolMode=transaction,pgbouncer.maxClientConn=500,pgbouncer.defaultPoolSize=9";

        assertThat(variables(Helm.render(OPTIONS), MEMBERS).get("KUMKI_CONFIGURATION"))
                .contains("\"pgbouncer\":{\"enabled\":true,\"listen\":\"0.0.0.0:6432\"}");
        assertThat(variables(Helm.render(OPTIONS + named), MEMBERS).get("KUMKI_CONFIGURATION"))
                .contains(
                        "\"pool_mode\":\"transaction\"",
                        "\"max_client_conn\":500",
                        "\"default_pool_size\":9");
    }

    @Test
    void parametersPasswordsAndTheNumberOfMembersReplaceNoPod() throws Exception {
        JsonNode all =
                Helm.render(
                        "tls.renewal=1,database.passwordRotation=1,database.roles.a.createdb=true,replicas=5,database.password=123456789,database.config.max_connections=200,"
                                + "database.config.shared_preload_libraries=auto_explain,extensions.enabled=pgvector\\, pg_cron");

        assertThat(all.requiredAt(MEMBERS)).isEqualTo(Helm.render("").at(MEMBERS));
        assertThat(
                        Base64.getDecoder()
                                .decode(text(all, "/Secret/shop-passwords/data/postgres-password")))
                .asString()
                .isEqualTo("123456789");
        Map<String, String> job = variables(all, "/Job/shop-apply/spec/template");
        assertThat(job).containsEntry("SETUP_EXTENSIONS", "vector pg_cron");
        assertThat(job.get("JOB_PARAMETERS"))
                .contains(
                        "\"max_connections\":200",
                        "\"pg_cron,auto_explain\"",
                        "\"cron.database_name\":\"app\"");
    }

    @Test
    void anExistingEtcdAndSecretReplaceTheChartsOwn() throws Exception {
        JsonNode all = Helm.render("etcd.hosts={a:2379,b:2379},database.existingSecret=mine");

        assertThat(all.toString()).doesNotContain("shop-etcd", "shop-passwords");
        assertThat(all.required("Secret").fieldNames())
                .toIterable()
                .containsExactly("shop-app-login");
        assertThat(variables(all, MEMBERS)).containsEntry("KUMKI_ETCD3_HOSTS", "a:2379,b:2379");
    }

    @Test
    void aSingleServerNeedsNeitherEtcdNorSlices() throws Exception {
        JsonNode all =
                Helm.render(
                        "standalone=true,database.config.work_mem=8MB,database.version=18,database.autoUpgrade=true");

        assertThat(all.toString()).doesNotContain("shop-etcd", "endpoint_slices");
        assertThat(all.has("EndpointSlice")).isFalse();
        assertThat(all.required("RoleBinding").has("shop-member")).isFalse();
        assertThat(text(all, "/StatefulSet/shop/spec/replicas")).isEqualTo("1");
        assertThat(all.requiredAt("/Service/shop-primary/spec/selector"))
                .isEqualTo(all.at(MEMBERS + "/metadata/labels"));
        assertThat(text(all, MEMBERS + "/spec/containers/0/args/1")).isEqualTo("--work_mem=8MB");
        assertThat(variables(all, MEMBERS)).containsEntry("AUTO_UPGRADE", "true");
    }

    @Test
    void theSourceAndTheVerificationBecomeVariables() throws Exception {
        String clone =
                OPTIONS
                        + ",walg.verify.intervalHours=168,fromBackup.mode=clone,fromBackup.acceptGap=true,fromBackup.path=";

        assertThat(variables(Helm.render(clone + "/live/shop"), MEMBERS))
                .containsEntry("BACKUP_VERIFY_INTERVAL_HOURS", "168")
                .containsEntry("FROM_BACKUP_MODE", "clone")
                .containsEntry("FROM_BACKUP_PATH", "/live/shop")
                .containsEntry("FROM_BACKUP_ACCEPT_GAP", "true")
                .doesNotContainKeys("FROM_BACKUP_TIMELINE", "BACKUP_VERIFY_QUERY");
        aMistakeIsNamed(clone + "/default/shop", "would go into its source");
    }

    @Test
    void aJobsNameChangesOnlyWithItsContent() throws Exception {
        JsonNode before = Helm.render("").required("Job");
        JsonNode after = Helm.render("database.config.work_mem=8MB").required("Job");

        assertThat(Helm.render("").required("Job")).isEqualTo(before);
        for (String job : List.of("/shop-prepare", "/shop-keys", "/shop-apply", "/shop-test")) {
            assertThat(text(after, job + "/metadata/name"))
                    .isNotEqualTo(text(before, job + "/metadata/name"));
        }
        assertThat(text(after, "/shop-apply/spec/template/spec/containers/0/args/2"))
                .containsSubsequence("check_backups()", "forget_surplus()", "CREATE EXTENSION")
                .endsWith("check_effects\n");
        assertThat(Helm.render("database.userPassword=new").required("Job")).isNotEqualTo(before);
    }

    @Test
    void eachServiceHasItsOwnSettingsAndOnlyOneClaimsAName() throws Exception {
        JsonNode services =
                Helm.render(
                                "pgbouncer.enabled=true,service.type=LoadBalancer,service.annotations.dns/hostname=db,service.annotations.internal=yes,"
                                        + "service.primary.loadBalancerIP=192.0.2.1,service.pooler.type=NodePort,service.pooler.nodePort=30432,service.pooler.annotations.dns/hostname=pool")
                        .required("Service");

        assertThat(services.findValuesAsText("dns/hostname"))
                .containsExactlyInAnyOrder("db", "pool");
        assertThat(services.findValuesAsText("internal")).hasSize(3);
        assertThat(services.findValuesAsText("loadBalancerIP")).containsExactly("192.0.2.1");
        assertThat(text(services, "/shop-standbys/spec/type")).isEqualTo("LoadBalancer");
        assertThat(text(services, "/shop-pooler/spec/ports/0/nodePort")).isEqualTo("30432");
    }

    @Test
    void anotherNameReplacesTheReleasesEverywhere() throws Exception {
        JsonNode all = Helm.render(OPTIONS + ",enabled=true,fullnameOverride=db");

        assertThat(all.toString()).doesNotContain("shop");
        assertThat(variables(all, "/StatefulSet/db/spec/template"))
                .containsEntry("KUMKI_SCOPE", "db");
    }

    @Test
    void podValuesLeaveTheSelectorAlone() throws Exception {
        JsonNode all =
                Helm.render(
                        "withoutBackups=true,podLabels.team=a,etcd.podLabels.team=b,extraContainers[0].name=side,extraContainers[0].image=car,"
                                + "topologySpreadConstraints[0].maxSkew=1,topologySpreadConstraints[0].topologyKey=zone,topologySpreadConstraints[0].whenUnsatisfiable=DoNotSchedule");

        assertThat(text(all, MEMBERS + "/metadata/labels/team")).isEqualTo("a");
        assertThat(text(all, ETCD + "/metadata/labels/team")).isEqualTo("b");
        assertThat(all.findValues("team")).hasSize(2);
        assertThat(text(all, MEMBERS + "/spec/containers/1/name")).isEqualTo("side");
        assertThat(all.requiredAt(MEMBERS + "/spec/topologySpreadConstraints/0/labelSelector"))
                .isEqualTo(all.at("/StatefulSet/shop/spec/selector"));
        assertThat(variables(all, MEMBERS)).containsEntry("BACKUP_ENABLED", "false");
    }

    @Test
    void eachLoginHasASecretAndTheJobsReachNoOtherOnes() throws Exception {
        JsonNode all =
                Helm.render(
                        "database.existingSecret=mine,database.roles.Day_shift.existingSecret=day,database.roles.staff.login=false,database.databases.plans.owner=Day_shift");

        assertThat(
                        Base64.getDecoder()
                                .decode(text(all, "/Secret/shop-day-shift-login/data/dbname")))
                .asString()
                .isEqualTo("plans");
        assertThat(all.requiredAt("/Role/shop-keys/rules"))
                .filteredOn(rule -> text(rule, "/resources/0").equals("secrets"))
                .map(rule ->
                        (rule.path("verbs") + " " + rule.path("resourceNames")).replace("\"", ""))
                .containsExactly(
                        "[get] [mine,day]",
                        "[get,patch] [shop-app-login,shop-day-shift-login]",
                        "[get,patch,create] [shop-generated-keys]");
    }

    @Test
    void noServerGetsTheKeyOfAnAuthority() throws Exception {
        JsonNode all = Helm.render("");

        assertThat(all.at(ETCD + "/spec/volumes").findValuesAsText("key"))
                .containsExactly("etcd-ca.crt", "etcd.crt", "etcd.key");
        assertThat(all.at(MEMBERS + "/spec/volumes").findValues("secret"))
                .hasSize(3)
                .allSatisfy(secret ->
                        assertThat(secret.findValuesAsText("key"))
                                .isNotEmpty()
                                .doesNotContain("ca.key"));
        assertThat(variables(all, MEMBERS)).containsEntry("KUMKI_ETCD3_PROTOCOL", "https");
    }

    @Test
    void theUsersCertificateReplacesTheCharts() throws Exception {
        JsonNode all = Helm.render("tls.existingSecret=mine,tls.required=true");

        assertThat(variables(all, MEMBERS))
                .containsKeys("SSL_CERT_FILE", "SSL_KEY_FILE", "FORCE_SSL");
        assertThat(all.at(MEMBERS).findValue("defaultMode").asInt()).isEqualTo(0640);
        assertThat(
                        Helm.render("extraVolumeMounts[0].mountPath=/ssl_certificates")
                                .requiredAt(MEMBERS)
                                .toString())
                .doesNotContain("kumki-tls");
    }

    /** With {@code --reuse-values}, Helm leaves out the defaults of newer values. */
    @Test
    void newerValuesMayBeMissing() throws Exception {
        JsonNode all =
                Helm.render(
                        "keepUserIds=null,jobs=null,openShift=null,growNewVolumes=null,etcd.podAnnotations=null,zones=null,tls=null,walPersistence=null,monitoring.exporter=null,database.roles=null,database.databases=null,database.passwordRotation=null");

        assertThat(all).isEqualTo(Helm.render(""));
    }

    @Test
    void onlyCredentialsCountAsCredentials() throws Exception {
        String bucket = "walg.enabled=true,walg.s3.bucket=a,";

        aMistakeIsNamed(
                bucket + "env[0].name=TZ,walg.options.repo1-bundle=true", "without credentials");
        for (String way :
                List.of(
                        "env[0].name=PGBACKREST_REPO1_S3_KEY_FILE",
                        "walg.options.repo1-s3-key-type=web-id")) {
            assertThat(variables(Helm.render(bucket + way), MEMBERS))
                    .containsEntry("BACKUP_ENABLED", "true");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "database: {password: 012345}",
                "database: {userPassword: 000}",
                "walg: {options: {repo1-cipher-pass: 1e5}}"
            })
    void aNumberIsRefusedWhereTextIsMeant(String values, @TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("values.yml"), values);

        assertThat(Helm.run("template", "shop", Helm.CHART, "-f", file.toString()).output())
                .contains("put it in quotes");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "image: {tag: %s}",
                "etcd: {image: {tag: %s}}",
                "postgrest: {enabled: true, image: {tag: %s}}"
            })
    void aTagMayBeAWholeNumberButNoFraction(String values, @TempDir Path directory)
            throws Exception {
        Path whole = Files.writeString(directory.resolve("whole.yml"), values.formatted(20261218));
        Path fraction =
                Files.writeString(directory.resolve("fraction.yml"), values.formatted("1.10"));

        assertThat(Helm.run("template", "shop", Helm.CHART, "-f", whole.toString()).output())
                .containsPattern("image: \".*:20261218\"");
        assertThat(Helm.run("template", "shop", Helm.CHART, "-f", fraction.toString()).output())
                .contains("tag", "integer");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    database.pasword=x                            | pasword
                    cluster.synchronous_cross_site=prefer-remote  | prefer_remote
                    zones.readNode=true                           | readNode
                    edition=0.6                                   | has no editions
                    etcd.closeOldPorts=true                       | always requires a certificate; remove it
                    etcd.closeOldPorts=false                      | always requires a certificate; remove it
                    configuration.restapi.certfile=/a             | the chart's own CA
                    configuration.restapi.verify_client=required  | no client certificate
                    enabled=false                                 | condition: kumki.enabled
                    fullnameOverride=A.b                          | fullnameOverride = A.b
                    service.primary.nodePort=30432                | set service.primary.type
                    podLabels.app\\.kubernetes\\.io/name=a        | finds its pods
                    replicas=0                                    | replicas
                    database.user=postgres                        | database.user = postgres
                    database.roles.kumki.login=false              | manages this role itself
                    database.roles.App.login=true                 | would share the Secret
                    database.databases.a.owner=nobody             | add it to database.roles
                    tls.existingSecret=a,tls.renewal=1            | doesn't issue this certificate
                    database.resetPassword=true                   | set database.password
                    database.autoUpgrade=true                     | set database.version
                    database.existingSecret=a,database.password=b | remove database.password
                    standalone=true,etcd.hosts={a:2379}           | uses no etcd
                    walg.enabled=true                             | walg.s3.bucket
                    walg.verify.intervalHours=24                  | set walg.enabled
                    fromBackup.mode=recovery                      | and walg.enabled
                    walg.enabled=true,walg.s3.bucket=a            | walg.existingSecret
                    """)
    void aMistakeIsNamed(String values, String message) throws Exception {
        Helm.Result result = Helm.run("template", "shop", Helm.CHART, "--set", values);

        assertThat(result.code()).isEqualTo(1);
        assertThat(result.output()).contains(message);
    }

    private static String onOpenShift(String values) throws Exception {
        return Helm.run(
                        "template",
                        "shop",
                        Helm.CHART,
                        "--api-versions",
                        "security.openshift.io/v1",
                        "--set",
                        values)
                .output();
    }

    private static String text(JsonNode node, String pointer) {
        return node.requiredAt(pointer).asText();
    }

    private static Map<String, String> variables(JsonNode all, String template) {
        Map<String, String> variables = new HashMap<>();
        all.requiredAt(template + "/spec/containers/0/env")
                .forEach(one -> variables.put(text(one, "/name"), one.path("value").asText()));
        return variables;
    }
}
