package io.kumki.agent.features.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DumpVolumeTest {
    @Test
    void aVolumeSwitchesDumpsOn(@TempDir Path root) throws Exception {
        FakeContainer container = FakeContainer.in(root);
        container.write("usr/local/openerp/backups/old", "");
        assertThat(container.node("").dumps()).isEmpty();

        container.write(
                "proc/self/mountinfo",
                Files.readString(root.resolve("proc/self/mountinfo"))
                        + "3 1 8:1 /d ~/usr/local/openerp/backups rw - ext4 /dev/sda1 rw\n");

        assertThat(container.node("").dumps()).isPresent();
        assertThat(container.node("BACKUPS=false").dumps()).isEmpty();
        assertThat(container.node("BACKUP_ONLY_FILTER=2026").dumps().orElseThrow().filter())
                .isEqualTo("2026");
    }

    @Test
    void aMissingVolumeEndsOnlyAFirstStart(@TempDir Path root) throws Exception {
        FakeContainer container = FakeContainer.in(root);
        assertThat(container.load("BACKUPS=true").problems()).hasSize(1);

        container.write("var/lib/postgresql/data/PG_VERSION", "15");
        container.write("var/lib/postgresql/data/global/pg_control", "");

        assertThat(container.node("BACKUPS=true").dumps()).isEmpty();
        assertThat(container.node("BACKUPS=hourly").dumps()).isEmpty();
        assertThat(container.load("BACKUPS=true").warnings())
                .anyMatch(text -> text.contains("isn't in a volume"));
    }
}
