package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What new keys, new passwords and other changes of a bundle do to a machine's files. */
class RoutineChangesTest {

    private final Workplace place;
    private final Path node;
    private final Path pgBackRest;

    RoutineChangesTest(@TempDir Path home) throws IOException {
        place = new Workplace(home);
        node = place.installed("etc/kumki/kumki.yml");
        pgBackRest = place.installed("etc/pgbackrest.conf");
        place.succeed(
                "init shop %s --backups /shop --clients 10.0.1.0/24 --backup-storage %s"
                        .formatted(
                                Workplace.MACHINES,
                                file("repo1-type=s3\nrepo1-s3-key=old\nrepo1-s3-token=old")));
    }

    @Test
    void aNewKeyReplacesOnlyItsLine() throws IOException {
        place.install("pg-1");
        Workplace.edit(pgBackRest, "repo1-cipher-pass=.*", "# mine\nrepo1-cipher-pass=changed");
        String before = Files.readString(pgBackRest);
        place.succeed("storage change " + file("repo1-s3-key=fresh"));
        place.succeed("certificates renew");

        assertThat(place.install("pg-1")).contains("Updated repo1-s3-key ").doesNotContain("fresh");

        assertThat(pgBackRest).hasContent(before.replace("key=old", "key=fresh"));
        assertThat(Workplace.mode(pgBackRest)).isEqualTo("rw-------");
    }

    @Test
    void aFileWithTheTypeReplacesAllOptionsEvenDamagedOnes() throws IOException {
        place.install("pg-1");
        Workplace.edit(place.directory().resolve("secrets/storage.conf"), "s3-key", "s3-kye");
        place.succeed("storage change " + file("repo1-type=s3\nrepo1-s3-key-type=auto"));

        assertThat(place.install("pg-1")).doesNotContain("Warning");

        assertThat(pgBackRest)
                .content()
                .contains("repo1-s3-key-type=auto\n", "repo1-cipher-pass=")
                .doesNotContain("=old");
    }

    @Test
    void aKeyThatWasEditedLaterStaysWithAWarning() throws IOException {
        place.succeed("storage change " + file("repo1-s3-key=second"));
        place.install("pg-1");
        Workplace.edit(pgBackRest, "second", "third");
        place.succeed("certificates renew");

        assertThat(place.install("pg-1")).contains("Warning: repo1-s3-key ", "ignores");

        assertThat(pgBackRest).content().contains("repo1-s3-key=third\n");
    }

    @ParameterizedTest
    @CsvSource({"# nothing,has no option", "repo1-azure-key=k,needs the line repo1-type=azure"})
    void aRefusedStorageFileChangesNothing(String text, String message) throws IOException {
        Path file = file(text);

        place.refuses(message, () -> place.run("storage change " + file));
    }

    @Test
    void aRenewalKeepsThePassphraseAndTheOtherPasswords() {
        Passwords old = passwords();

        place.succeed("passwords renew");

        for (Passwords.Use use : Passwords.Use.values()) {
            assertThat(passwords().find(use).equals(old.find(use)))
                    .as(use.name())
                    .isEqualTo(!Passwords.RENEWED.contains(use));
        }
    }

    @Test
    void anInterruptedRenewalKeepsThePasswordsThatTheClusterHas() throws IOException {
        Passwords old = passwords();
        place.succeed("passwords renew");
        Workplace.edit(place.directory().resolve("cluster.yml"), "revision: 2", "revision: 1");

        place.succeed("passwords renew");

        assertThat(passwords().previous(Passwords.Use.rewind))
                .contains(old.of(Passwords.Use.rewind));
    }

    @Test
    void anInstalledMachineAndANewOneGetTheSameFile() throws IOException {
        place.install("pg-1");
        String old = passwords().of(Passwords.Use.rewind);
        place.succeed("passwords renew");

        assertThat(place.install("pg-1")).contains("passwords rotate").doesNotContain("Warning");

        assertThat(rewindPasswords()).containsExactly(old, passwords().of(Passwords.Use.rewind));
        assertThat(place.setting("pgbouncer.auth_password")).isEqualTo("absent");
        String updated = Files.readString(node);
        Files.delete(node);
        place.install("pg-1");
        assertThat(node).hasContent(updated);
    }

    @Test
    void aPasswordThatWasSetByHandAfterARenewalStays() throws IOException {
        place.succeed("passwords renew");
        place.install("pg-1");
        String renewed = passwords().of(Passwords.Use.rewind);
        Workplace.edit(node, "password: .*\n *next_password: '" + renewed + "'", "password: mine");
        place.succeed("certificates renew");

        assertThat(place.install("pg-1")).contains("rewind.password", "ignores");

        assertThat(rewindPasswords()).containsExactly("mine", "absent");
    }

    @Test
    void aRenewalAlsoReplacesAPasswordThatWasSetByHand() throws IOException {
        place.install("pg-1");
        String old = passwords().of(Passwords.Use.rewind);
        Workplace.edit(node, "'" + old + "'", "\"it's #1\" # mine");
        place.succeed("passwords renew");

        place.install("pg-1");

        assertThat(rewindPasswords())
                .containsExactly("it's #1", passwords().of(Passwords.Use.rewind));
    }

    @Test
    void aSectionInBracesIsNotDamaged() throws IOException {
        place.install("pg-1");
        Workplace.edit(node, "rewind:\n(      .*\n)+", "rewind: {username: r, password: p}\n");
        place.succeed("passwords renew");

        place.refuses("a line of its own", () -> place.install(place.file("pg-1"), ""));
    }

    @Test
    void anOlderDirectoryKeepsItsPoolersPassword() throws IOException {
        Workplace.edit(
                place.directory().resolve("secrets/passwords.yml"), "rest:", "pooler: own\nrest:");

        assertThat(place.run("passwords renew").out()).contains("and the pooler stay");

        place.install("pg-1");
        assertThat(place.setting("pgbouncer.auth_password")).isEqualTo("own");
    }

    @ParameterizedTest
    @CsvSource({
        "cluster.yml,database,other,application add",
        "cluster.yml,fast_failover,false,edit-config",
        "cluster.yml,rest_certificates,true,verify_client",
        "cluster.yml,backups,false,Change the repository",
        "cluster.yml,clients,10.9.0.0/24,hostssl all all 10.9.0.0/24",
        "secrets/passwords.yml,rest,other,restapi.authentication.password",
        "secrets/passwords.yml,superuser,other,passwords renew"
    })
    void aChangeWithoutEffectSaysSo(String file, String key, String value, String remedy)
            throws IOException {
        place.install("pg-1");
        String before = Files.readString(node);
        Workplace.edit(place.directory().resolve(file), "(?m)^" + key + ": .*", key + ": " + value);
        place.succeed("certificates renew");

        assertThat(place.install("pg-1")).containsOnlyOnce("Warning").contains(remedy);

        assertThat(node).hasContent(before);
    }

    private List<Object> rewindPasswords() {
        return List.of(
                place.setting("postgresql.authentication.rewind.password"),
                place.setting("postgresql.authentication.rewind.next_password"));
    }

    private Passwords passwords() {
        return place.bundle("pg-1").passwords();
    }

    private Path file(String text) throws IOException {
        return Files.writeString(place.home().resolve("given.conf"), text);
    }
}
