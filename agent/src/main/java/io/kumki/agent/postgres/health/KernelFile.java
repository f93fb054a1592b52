package io.kumki.agent.postgres.health;

import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Path;

/** Reads a file below {@code /proc} or {@code /sys}. */
final class KernelFile {

    private KernelFile() {}

    /** Empty if the process has ended, or if the kernel has no such device or control group. */
    static String read(Path file) {
        try {
            return ForeignText.read(file);
        } catch (IOException _) {
            return "";
        }
    }
}
