package io.kumki.agent.postgres;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link MajorsIT} for the newest version, which CI may skip if Debian doesn't offer it. */
class NewestMajorIT {

    @Test
    void livesItsWholeLife(@TempDir Path directory) throws Exception {
        NewestPrograms.assumePresent();
        new MajorsIT().livesItsWholeLife(NewestPrograms.MAJOR, directory);
    }
}
