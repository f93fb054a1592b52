package io.kumki.ctl.install.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MachineSizeTest {

    @ParameterizedTest
    @CsvSource({
        "24576, 512000, 500000, 6144MB, 2GB, 64GB",
        "24576, 512000, 20000, 6144MB, 2GB, 8GB",
        "1024, 10000, 8000, 256MB, 1GB, 2GB",
        "1024, 1000, 100, 256MB, 256MB, 256MB"
    })
    void walFitsTheVolume(
            long memory, long volume, long free, String buffers, String wal, String slot) {
        LocalSoftware software = new LocalSoftware(Path.of("/absent"), Path.of("/data"), false);

        assertThat(new MachineSize(memory, volume, free).parameters(software))
                .containsEntry("shared_buffers", buffers)
                .containsEntry("max_wal_size", wal)
                .containsEntry("max_slot_wal_keep_size", slot);
    }
}
