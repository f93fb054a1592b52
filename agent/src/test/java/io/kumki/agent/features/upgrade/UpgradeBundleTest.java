package io.kumki.agent.features.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.common.files.ForeignText;
import io.kumki.ha.upgrade.UpgradeDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The way from the leader's linked directory to a standby's installed one, on small files. */
class UpgradeBundleTest {
    private UpgradeShelf standby;
    private SecretKey key;
    private String digest;

    @BeforeEach
    void pack(@TempDir Path home) throws Exception {
        UpgradeShelf leader = old(home.resolve("leader"), "7", "7.1", "7.2", "7_vm", "8");
        standby = old(home.resolve("standby"), "7", "7.1", "7_fsm");
        put(leader.next(), "PG_VERSION", "18");
        put(leader.next(), "global/pg_control", "new control");
        put(leader.next(), "base/5/98_init", "");
        put(leader.next(), "pg_replslot/n2/state", "slot");
        put(leader.next(), "postgresql.conf", "the leader's");
        for (Path file : ClusterLinks.entries(leader.live().resolve("base/5"))) {
            Files.createLink(leader.next().resolve("base/5/9" + file.getFileName()), file);
        }
        SecretKey own = TransferKeys.oneTimeKey();
        KeyPair pair = TransferKeys.pair();
        key = TransferKeys.unwrap(TransferKeys.wrap(own, TransferKeys.publicText(pair)), pair);
        BundleWriter.write(leader, own);
        digest = BundleWriter.digest(Files.copy(leader.bundle(), standby.bundle()));
    }

    @Test
    void aStandbyLinksItsOwnForksAndKeepsItsOwnFiles() throws Exception {
        put(standby.live(), "log/monday", "kept");
        assertThat(BundleReader.read(standby, digest, key, () -> {})).isOne();
        standby.install();
        standby.install();
        standby.discard();
        assertThat(ClusterLinks.entries(standby.live().resolve("base/5")))
                .map(ClusterLinks::name)
                .containsExactlyInAnyOrder("97", "97.1", "97_fsm", "98_init");
        assertThat(standby.live().resolve("base/5/97.1")).hasContent("standby 7.1");
        assertThat(standby.live().resolve("global/pg_control")).hasContent("new control");
        assertThat(standby.live().resolve("log/monday")).hasContent("kept");
        assertThat(standby.live().resolve("pg_replslot")).isEmptyDirectory();
        assertThat(standby.live().resolve("postgresql.conf")).doesNotExist();
        assertThat(standby.shelf()).doesNotExist();
    }

    @Test
    void anInstallationContinuesAfterItsFirstRename() throws Exception {
        BundleReader.read(standby, digest, key, () -> {});
        put(standby.shelf(), "stage", "INSTALLING");
        Files.move(standby.live(), standby.shelf().resolve("old"));
        assertThatThrownBy(standby::discard).hasMessageContaining("being installed");
        standby.install();
        assertThat(standby.live().resolve("base/5/97")).hasContent("standby 7");
        assertThat(standby.look().barsStart()).isFalse();
    }

    @Test
    void aMissingSegmentIsAFailureThatLeavesTheOldData() throws Exception {
        Files.delete(standby.live().resolve("base/5/7.1"));
        assertThatThrownBy(() -> BundleReader.read(standby, digest, key, () -> {}))
                .hasMessageContaining("7.1 is missing");
        standby.discard();
        assertThat(standby.live().resolve("base/5/7")).hasContent("standby 7");
        assertThat(standby.look()).isEqualTo(UpgradeDisk.CLEAN);
    }

    @Test
    void theTransferIsSecretAndAuthenticated() throws Exception {
        assertThat(ForeignText.read(standby.bundle())).doesNotContain("pg_control");
        String wrapped = TransferKeys.wrap(key, TransferKeys.publicText(TransferKeys.pair()));
        assertThatThrownBy(() -> TransferKeys.unwrap(wrapped, TransferKeys.pair()))
                .isInstanceOf(GeneralSecurityException.class);
        Files.writeString(standby.bundle(), "x", StandardOpenOption.APPEND);
        assertThatThrownBy(() -> BundleReader.read(standby, digest, key, () -> {}))
                .hasMessageContaining("digest");
        assertThat(standby.next()).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/etc/passwd", "../x", "base/../../x", ""})
    void noPathLeavesTheDirectory(String name) {
        assertThatThrownBy(() -> BundleReader.inside(standby.next(), name))
                .hasMessageContaining("invalid path");
    }

    private static UpgradeShelf old(Path data, String... files) throws Exception {
        put(data, "PG_VERSION", "15");
        put(data, "global/pg_control", "old control");
        for (String name : files) {
            put(data, "base/5/" + name, data.getFileName() + " " + name);
        }
        UpgradeShelf shelf = UpgradeShelf.of(data);
        shelf.open();
        shelf.touch(18);
        return shelf;
    }

    private static void put(Path directory, String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.resolveSibling(".").normalize());
        Files.writeString(file, text);
    }
}
