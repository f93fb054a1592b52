package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FamilyTest {

    /**
     * Records each command, and requires keepalives. The machines are fresh, and their repository
     * has two versions.
     */
    private static final String SSH =
            """
            #!/bin/sh
            case $* in
                -G*) echo serveraliveinterval 0; exit ;;
                '-o ServerAliveInterval=5 -o ServerAliveCountMax=12 '*) ;;
                *) exit 255 ;;
            esac
            for command; do :; done
            echo "$command" >>commands
            case $command in
                'cat /etc/os-release') cat os-release ;;
                *repoquery*) printf 'postgresql18-server\\npostgresql17-server\\n' ;;
                'id -u postgres'*) echo 26 ;;
                test* | ls* | 'command -v'*) exit 1 ;;
            esac
            """;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    ID=debian                              | DEBIAN
                    ID=ubuntu;ID_LIKE=debian               | DEBIAN
                    NAME="not rhel";ID=arch                | DEBIAN
                    NAME=x;ID="rhel";ID_LIKE="fedora"      | RED_HAT
                    ID="rocky";ID_LIKE="rhel centos fedora" | RED_HAT
                    ID="ol";ID_LIKE="fedora"               | RED_HAT
                    """)
    void deployAndInstallFindTheSameFamily(String lines, Family family, @TempDir Path home)
            throws Exception {
        String release = lines.replace(';', '\n') + "\n";

        assertThat(Family.of(release)).isEqualTo(family);
        assertThat(commandsOfDeploy(home, release))
                .contains(
                        switch (family) {
                            case DEBIAN ->
                                    new String[] {
                                        "--home /var/lib/postgresql ",
                                        "--no-upgrade postgresql etcd-server etcd-client pgbackrest pgbouncer ./kumki.deb"
                                    };
                            case RED_HAT ->
                                    new String[] {
                                        "--home /var/lib/pgsql ",
                                        "./kumki.rpm; for package in postgresql18-server postgresql18-contrib etcd pgbackrest pgbouncer;"
                                    };
                        });
    }

    private static String commandsOfDeploy(Path home, String release)
            throws IOException, InterruptedException {
        Workplace place = new Workplace(home);
        place.init();
        Files.writeString(home.resolve("os-release"), release);
        Files.createFile(home.resolve("kumki_1_amd64.deb"));
        Files.createFile(home.resolve("kumki-1-1.x86_64.rpm"));
        Files.setPosixFilePermissions(
                Files.writeString(home.resolve("ssh"), SSH),
                PosixFilePermissions.fromString("rwx------"));
        ProcessBuilder builder =
                new ProcessBuilder("/bin/sh", "shop/deploy", "pg-1")
                        .directory(home.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(home.resolve("output").toFile());
        builder.environment().put("PATH", home + ":/usr/bin:/bin");
        assertThat(builder.start().waitFor()).as(Files.readString(home.resolve("output"))).isZero();
        return Files.readString(home.resolve("commands"));
    }
}
