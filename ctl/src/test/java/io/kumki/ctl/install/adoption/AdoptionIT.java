package io.kumki.ctl.install.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.install.machine.LocalSoftware;
import io.kumki.ctl.install.system.DebianServer;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Passwords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The statements of an adoption on a real server. The part with Debian's tools is in {@code
 * tools/test/package-first-year}.
 */
class AdoptionIT {

    private final Path home;
    private final Path bin;
    private final Bundle bundle;

    AdoptionIT(@TempDir Path home) throws IOException {
        this.home =
                Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
        bin = LocalSoftware.packagedPrograms(Optional.empty()).orElseThrow();
        bundle = AdoptionTest.init(home);
    }

    @BeforeEach
    void start() {
        run("", "initdb", "--no-sync", "--username=postgres", "--auth=trust", "--locale=C");
        run(
                "",
                "pg_ctl",
                "start",
                "--log=" + home + "/log",
                "-o",
                "-c listen_addresses= -c unix_socket_directories=" + home);
    }

    @AfterEach
    void stop() {
        run("", "pg_ctl", "stop", "--mode=immediate");
    }

    @Test
    void aServerKeepsItsOwnRoleAndSettingsAndCanBePreparedTwice() {
        sql(
                """
                SET password_encryption = 'scram-sha-256';
                CREATE ROLE app LOGIN PASSWORD 'mine';
                ALTER SYSTEM SET work_mem = '9MB';
                LOAD 'plpgsql';
                ALTER SYSTEM SET plpgsql.extra_warnings = 'all';
                CREATE UNLOGGED TABLE carts ();
                SELECT pg_create_physical_replication_slot('mine');
                """);

        sql(plan().statements());

        AdoptionPlan again = plan();
        assertThat(again.statements()).endsWith(";\nBEGIN;\nCOMMIT;\n");
        assertThat(AdoptionChecks.obstacles(again.server(), bundle)).isEmpty();
        assertThat(again.server().accepts("app", "mine")).isTrue();
        assertThat(
                        again.server()
                                .accepts(
                                        "replicator",
                                        bundle.passwords().of(Passwords.Use.replication)))
                .isTrue();
        assertThat(again.inheritance().parameters())
                .containsEntry("work_mem", "9MB")
                .doesNotContainKey("shared_buffers");
        assertThat(again.inheritance().accessRules()).contains("local all all trust");
        assertThat(again.inheritance().secrets()).containsOnlyKeys("plpgsql.extra_warnings");
        assertThat(again.server().texts("unloggedIn")).containsExactly("postgres");
        assertThat(again.server().texts("slots")).containsExactly("mine");
        assertThat(again.dataDir()).isEqualTo(home.resolve("data"));
    }

    @Test
    void allObstaclesAreNamedAtOnce() {
        sql(
                """
                SET password_encryption = 'md5';
                CREATE ROLE old LOGIN PASSWORD 'mine';
                CREATE ROLE rewinder;
                ALTER SYSTEM SET max_connections = 77;
                ALTER SYSTEM SET archive_command = 'true';
                """);

        assertThat(AdoptionChecks.obstacles(plan().server(), bundle))
                .hasSize(4)
                .asString()
                .contains("max_connections", "archive_command", ": old.", ": rewinder.");
    }

    private AdoptionPlan plan() {
        return new AdoptionPlan(
                bundle,
                new DebianServer("17", "main", "5432", "online", "postgres"),
                new ExistingServer(sql(ExistingServer.query()).json()));
    }

    private LocalProgram sql(String statements) {
        return run(
                statements,
                "psql",
                "-XAtq",
                "-v",
                "ON_ERROR_STOP=1",
                "--username=postgres",
                "--host=" + home);
    }

    private LocalProgram run(String input, String program, String... arguments) {
        List<String> command = new ArrayList<>();
        if ("root".equals(System.getProperty("user.name"))) {
            command.addAll(List.of("runuser", "-u", "postgres", "--"));
        }
        command.add(bin.resolve(program).toString());
        command.addAll(List.of(arguments));
        LocalProgram result = LocalProgram.run(Map.of("PGDATA", home + "/data"), command, input);
        assertThat(result.exitCode()).as(result.errors()).isZero();
        return result;
    }
}
