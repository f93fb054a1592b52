package io.kumki.ctl.install.wayout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UninstallationTest {
    @TempDir Path data;

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n"})
    void keepsTheOperatorsSettingsByteForByte(String end) throws IOException {
        Files.writeString(
                data.resolve("postgresql.base.conf"),
                String.join(
                        end,
                        "#port = 1",
                        "work_mem 1MB",
                        "\tDateStyle='iso, dmy'\t# ours",
                        "shop.motto = 'Grüße # it''s \\'so\\''",
                        "include_if_exists 'more.conf'"),
                StandardCharsets.ISO_8859_1);
        Files.writeString(
                data.resolve("postgresql.conf"),
                """
                include 'postgresql.base.conf'
                archive_command = 'pgbackrest --stanza=shop archive-push %p'
                archive_mode = 'on'
                synchronous_standby_names = '"pg-2"'
                work_mem = '9MB'
                """);
        PlainSettings settings = new PlainSettings(data);

        assertThat(settings.dropClusterSettings(false))
                .containsExactly("synchronous_standby_names");
        assertThat(settings.dropClusterSettings(true))
                .containsExactly("archive_command", "archive_mode");
        assertThat(new String(settings.bytes(), StandardCharsets.ISO_8859_1).lines().skip(1))
                .containsExactly(
                        "datestyle = 'iso, dmy'",
                        "shop.motto = 'Grüße # it''s \\'so\\''",
                        "include_if_exists '" + data + "/more.conf'",
                        "work_mem = '9MB'",
                        "include_dir = 'conf.d'");
    }

    @Test
    void refusesAFormerPrimary() {
        MemberName last = new MemberName("a");
        ClusterView synchronous =
                ClusterView.EMPTY.withSync(new SyncState(Optional.of(last), 0, List.of(), 1));
        ClusterView asynchronous =
                ClusterView.EMPTY.withStatus(
                        ClusterStatus.NONE.withWriter(
                                Optional.of(
                                        new ClusterStatus.Writer(last, "1", 2, Optional.empty()))));
        for (ClusterView view : List.of(synchronous, asynchronous)) {
            assertThatThrownBy(() -> Uninstallation.requireLeader(view, new MemberName("b"), data))
                    .hasMessageContaining("a has the newest data");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"standby.signal", "kumki.unfinished", "kumki.earlier-copy"})
    void refusesDataThatMayLackCommits(String file) throws IOException {
        Files.createFile(data.resolve(file));
        assertThatThrownBy(() ->
                        Uninstallation.requireLeader(ClusterView.EMPTY, new MemberName("b"), data))
                .hasMessageContaining("isn't a primary");
    }
}
