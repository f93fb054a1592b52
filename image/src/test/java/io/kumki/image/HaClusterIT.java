package io.kumki.image;

import static io.kumki.image.Docker.docker;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Follows {@code compose/README.md} while a client writes. No step may lose an acknowledged row.
 */
@Tag("cluster")
class HaClusterIT {
    private static final List<String> NODES = List.of("node1", "node2", "node3");
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final String APPLICATIONS = "\"$TOP\"/agent/src/test/resources/applications";
    private static final Pattern BLOCK = Pattern.compile("(?s)```bash\n(.*?)```");

    private final String page = Files.readString(ComposeProject.TOP.resolve("compose/README.md"));
    private final ComposeProject cluster;
    private final ProxyWriter writer = new ProxyWriter();

    HaClusterIT() throws IOException {
        cluster = new ComposeProject("ha", "ha.yml");
    }

    @BeforeAll
    static void engine() {
        Docker.assumeEngine();
    }

    @Test
    void theWalkThroughLosesNoRow() {
        try (cluster) {
            cluster.pull();
            assertThat(cluster.type("./prepare --no-build --pooler transaction"))
                    .contains("Dashboard:  https://127.0.0.1:");
            cluster.type(block("Start"));
            cluster.environment.put("PORT", String.valueOf(cluster.port("haproxy", 5000)));
            follow("Connect");
            assertThat(follow("Check the backups"))
                    .contains("no armed watchdog", "0 critical, 0 warnings, 1 note");
            strangersChangeNothing();
            missingFilesChangeNothing();
            follow("Bring back a dropped table");
            type("psql -c 'CREATE TABLE rows (id bigint PRIMARY KEY)'");

            startWriter();
            doctorFindsDjangoOnThePooler();
            frameworks("start_frameworks");
            anotherMemberLeadsAfter(block("Kill the leader"));
            frameworks("stop_frameworks 1");
            aLeaderWithoutNetworkStops();
            etcdReturnsWithoutItsVolumes();
            plannedChangesCauseNoError();
            writer.stop();

            assertThat(type("cat requests.log")).contains("action=POST /switchover");
            copiedBackupsLeadToANewCluster();
            newContainersAreTheSameCluster();
            moreServicesJoin();
            follow("Stop");
            assertThat(cluster.left()).as("after down -v").isEmpty();
        } finally {
            writer.stop();
        }
    }

    private void strangersChangeNothing() {
        String patch =
                "curl -s -o /dev/null -w %{http_code} --cacert secrets/ca.crt -X PATCH -d '{\"ttl\": 30}' https://127.0.0.1:"
                        + cluster.port("node1", 8008)
                        + "/config";
        assertThat(type(patch)).isEqualTo("401");
        assertThat(type(patch + " -u admin:$(cat secrets/rest_password)")).isEqualTo("200");

        assertThat(
                        docker(
                                "inspect",
                                "-f",
                                "{{range $name, $_ := .NetworkSettings.Networks}}{{$name}}{{end}}",
                                cluster.container("etcd1")))
                .isEqualTo(cluster.name + "_etcd");
        for (int port : new int[] {2379, 2380}) {
            assertThat(
                            cluster.refused(
                                    "docker compose exec -T node1 timeout 60 openssl s_client -quiet -connect etcd1:"
                                            + port))
                    .containsPattern("certificate required|bad certificate");
        }
    }

    /** With {@code --env-file}, and after {@code git clean}. */
    private void missingFilesChangeNothing() {
        List<String> containers = cluster.running();
        String secrets =
                "cksum secrets/{{app,rest,superuser,replication}_password,*.crt,*.key,project}";
        String before = type(secrets);

        for (String command : List.of("docker compose %s up -d", "./replace-image %s")) {
            assertThat(cluster.refused(command.replace("%s", "--env-file /dev/null -f ha.yml")))
                    .contains("compose/.env is missing");
        }
        cluster.type(
                "rm -r .env .cluster secrets; env -u COMPOSE_PROJECT_NAME ./prepare --no-build");
        type("docker compose up -d");

        assertThat(type(secrets)).isEqualTo(before);
        assertThat(cluster.running()).isEqualTo(containers);
    }

    /** The cut lasts until the old server is no longer a primary. */
    private void aLeaderWithoutNetworkStops() {
        anotherMemberLeadsAfter(
                block("Cut the leader's network")
                        .replace(
                                "filter -F",
                                """
                                if docker exec $leader timeout 3 psql app -c 'INSERT INTO rows VALUES (-1)'; then exit 1; fi
                                while [ "$(docker exec $leader psql -Atc 'SELECT pg_is_in_recovery()')" = f ]; do sleep 1; done
                                filter -F\
                                """));
        assertThat(type("psql -Atc 'SELECT count(*) FROM rows WHERE id < 0'")).isEqualTo("0");
    }

    private void anotherMemberLeadsAfter(String commands) {
        String old = leader();
        type(commands);
        assertThat(leader()).isNotEqualTo(old);
        assertThat(cluster.ctl("why").replaceAll("\\s+", " "))
                .contains("the machine of " + old + " was silent");
        writer.awaitMoreRows();
        requireAllRows();
    }

    private void etcdReturnsWithoutItsVolumes() {
        docker("rm", "-f", cluster.container("etcd1"));
        docker("volume", "rm", cluster.name + "_etcd1");
        type("docker compose up -d; kumkictl wait --members 3");

        follow("Two volumes of etcd are lost");
        writer.awaitMoreRows();
        assertThat(cluster.ctl("show-config"))
                .contains("failsafe_mode: true", "fast_failover: true", "synchronous_mode: true");
    }

    private void plannedChangesCauseNoError() {
        type("printf 'FROM %s\\nLABEL next=yes' $KUMKI_IMAGE | docker build -qt kumki-next:test -");
        cluster.environment.put("KUMKI_IMAGE", "kumki-next:test");
        startWriter();
        frameworks("start_frameworks");

        assertThat(follow("Switch over, and replace the image"))
                .contains("Successfully switched over");

        frameworks("stop_frameworks 0");
        writer.awaitMoreRows();
        assertThat((Throwable) writer.lastRefusal()).isNull();
        assertThat(NODES)
                .allSatisfy(node ->
                        assertThat(
                                        docker(
                                                "inspect",
                                                "-f",
                                                "{{.Config.Labels.next}}",
                                                cluster.container(node)))
                                .isEqualTo("yes"));
        assertThat(type("./replace-image")).doesNotContain("replacing");
        statisticsShowTheRoles();

        assertThat(type("docker compose up -d"))
                .containsPattern("pooler1.*Recreated")
                .doesNotContainPattern("node.*Recreated");
        writer.awaitMoreRows();
    }

    /** Even the loss of {@code .env} changes nothing. */
    private void copiedBackupsLeadToANewCluster() {
        follow("Copy the backups");
        cluster.compose("down", "-v");
        type(block("Recover from that copy").replace("psql -c \"TABLE orders\"", ""));
        cluster.environment.put("PORT", String.valueOf(cluster.port("haproxy", 5000)));
        requireAllRows();
    }

    private void newContainersAreTheSameCluster() {
        cluster.compose("down");
        cluster.environment.remove("COMPOSE_PROJECT_NAME");
        type("rm .env; ./prepare --no-build");
        follow("Start");
        cluster.environment.put("PORT", String.valueOf(cluster.port("haproxy", 5000)));
        requireAllRows();
    }

    private void moreServicesJoin() {
        follow("More services");
        cluster.ctl("wait --members 4");
        String read =
                "psql -p "
                        + cluster.port("haproxy", 5001)
                        + " -Atc 'SELECT pg_is_in_recovery(), inet_server_addr()'";
        Set<String> standbys = new TreeSet<>();
        Await.until(
                "reads on each standby",
                LIMIT,
                () -> standbys.add(type(read)) && standbys.size() == 3,
                standbys::toString);
        assertThat(standbys).allMatch(row -> row.startsWith("t|"));

        String prometheus =
                "curl -sS http://127.0.0.1:" + cluster.port("prometheus", 9090) + "/api/v1/";
        Await.until(
                "three scraped members",
                LIMIT,
                () -> type(prometheus + "'query?query=sum(up)'").contains("\"3\""),
                () -> type(prometheus + "targets"));
        assertThat(type(prometheus + "rules")).contains("KumkiWouldNotSurviveSiteLoss");
    }

    private void statisticsShowTheRoles() {
        String leader = leader();
        List<String> standbys = NODES.stream().filter(node -> !node.equals(leader)).toList();
        Await.until(
                "the roles in HAProxy's statistics",
                LIMIT,
                () ->
                        serversUp("leader").equals(List.of(leader))
                                && serversUp("standbys").equals(standbys),
                () -> serversUp("leader") + " and " + serversUp("standbys"));
    }

    /** From HAProxy's statistics, where the 18th field is a server's state. */
    private List<String> serversUp(String backend) {
        return type("curl -sS 'http://127.0.0.1:" + cluster.port("haproxy", 7000) + "/;csv'")
                .lines()
                .filter(line -> line.startsWith(backend + ",node"))
                .map(line -> line.split(",", -1))
                .filter(fields -> fields[17].startsWith("UP"))
                .map(fields -> fields[1])
                .toList();
    }

    private void doctorFindsDjangoOnThePooler() {
        assertThat(
                        type(
                                "PGPORT="
                                        + cluster.port("haproxy", 5002)
                                        + " /usr/bin/python3 -B "
                                        + APPLICATIONS
                                        + "/with_django.py check"))
                .contains("error iterator()");
        String doctor = "doctor -f json || [ $? = 1 ]";
        Await.until(
                "doctor's finding",
                LIMIT,
                () -> cluster.ctl(doctor).contains("has lost a cursor"),
                () -> cluster.ctl(doctor));
        assertThat(cluster.compose("logs", leader())).contains("ERROR:  cursor \"_django_curs_");
    }

    /** Django and PHP, on the address of the section "Connect". */
    private void frameworks(String command) {
        System.out.println(
                type(". \"$TOP\"/tools/test/frameworks " + APPLICATIONS + " ..; " + command));
    }

    private void startWriter() {
        writer.start(cluster.port("haproxy", 5002), "app", type("cat secrets/app_password"));
        writer.awaitMoreRows();
    }

    private void requireAllRows() {
        List<String> acknowledged = writer.acknowledgedRows();
        assertThat(type("psql -Atc 'TABLE rows'").lines()).containsAll(acknowledged);
    }

    private String leader() {
        return type("kumkictl dsn 2>/dev/null | grep -o 'node[0-9]'");
    }

    private String follow(String section) {
        return type(block(section));
    }

    /** The section's last block. The only other one builds the images. */
    private String block(String section) {
        String text = page.split("\n## " + section + "\n", 2)[1].split("\n## ", 2)[0];
        return BLOCK.matcher(text).results().toList().getLast().group(1);
    }

    /** With the page's function and variables, but this run's port and image. */
    private String type(String commands) {
        List<String> definitions =
                page.lines()
                        .filter(line -> line.matches("(kumkictl|on_node)\\(\\).*|export PG.*"))
                        .toList();
        return cluster.type(
                (String.join("\n", definitions) + "\n" + commands)
                        .replace("PGPORT=5000", "PGPORT=$PORT")
                        .replace(" kumki-tools ", " $KUMKI_TOOLS_IMAGE "));
    }
}
