package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;

/**
 * A small application on a real framework. It connects as libpq's variables say, and takes these
 * arguments:
 *
 * <ul>
 *   <li>{@code check [pooled]} prints {@code right}, {@code wrong} or {@code error} for each check,
 *       and then {@code NAME: RESULT}. With {@code pooled}, it has the settings of
 *       docs/tasks/pooler.md.
 *   <li>{@code write WORKERS [advised]} prints {@code committed ID} or {@code error TEXT} for each
 *       request. A worker makes about five a second. With {@code advised}, its pool has the setting
 *       of docs/start/connect.md.
 * </ul>
 *
 * <p>If the variable {@code SNIPPET} names a file, {@code write} connects with the code in it.
 */
enum Framework {
    DJANGO,
    PHP,
    SQLALCHEMY,
    RAILS,
    NODE_PG,
    JAVA;

    private static final String SCRIPTS =
            Path.of("src/test/resources/applications").toAbsolutePath() + "/";

    /** In the database {@code app}. */
    static void createTables(TestNode primary) throws SQLException, IOException {
        try (Connection superuser = TestPoolers.connect(primary.pgPort, "app", "postgres", "")) {
            TestPoolers.query(superuser, Files.readString(Path.of(SCRIPTS, "schema.sql")));
        }
    }

    /** Returns a line for each check. */
    List<String> check(int port, String... options) {
        Tools.Result result =
                Tools.run(TestCluster.HEALTHY, Tools.with(command(port, "check"), options));
        List<String> lines =
                result.output()
                        .lines()
                        .filter(line -> line.matches("(right|wrong|error) .*"))
                        .toList();
        assertThat(result.exitCode()).as(result::output).isZero();
        assertThat(lines).as(result::output).isNotEmpty();
        return lines;
    }

    /** On a busy machine, a login may wait for minutes. */
    List<String> command(int port, String... arguments) {
        List<String> environment =
                List.of(
                        "env",
                        "PGHOST=127.0.0.1",
                        "PGPORT=" + port,
                        "PGDATABASE=app",
                        "PGUSER=app",
                        "PGPASSWORD=" + TestNode.PASSWORD,
                        "PGCONNECT_TIMEOUT=600");
        return Tools.with(
                Stream.concat(environment.stream(), program().stream()).toList(), arguments);
    }

    /** The command without its arguments, and without the variables of a connection. */
    List<String> program() {
        List<String> environment =
                List.of("env", "HOME=/nonexistent", "NODE_PATH=" + ClientWriter.NODE_MODULES);
        return switch (this) {
            case DJANGO ->
                    Tools.with(environment, "/usr/bin/python3", "-B", SCRIPTS + "with_django.py");
            case PHP -> Tools.with(environment, "php", SCRIPTS + "with_php.php");
            case SQLALCHEMY ->
                    Tools.with(
                            environment, "/usr/bin/python3", "-B", SCRIPTS + "with_sqlalchemy.py");
            case RAILS -> Tools.with(environment, "/usr/bin/ruby", SCRIPTS + "with_rails.rb");
            case NODE_PG ->
                    Tools.with(
                            environment, ClientWriter.NODE.toString(), SCRIPTS + "with_node.cjs");
            case JAVA ->
                    Tools.with(
                            environment,
                            System.getProperty("java.home") + "/bin/java",
                            "-XX:TieredStopAtLevel=1",
                            "-XX:+UseSerialGC",
                            "-cp",
                            System.getProperty("java.class.path"),
                            JavaApplication.class.getName());
        };
    }
}
