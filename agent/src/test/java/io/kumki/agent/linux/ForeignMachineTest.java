package io.kumki.agent.linux;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.machine.JavaDefaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TimeZone;
import org.junit.jupiter.api.Test;
import org.postgresql.util.GT;

/** Needs a JVM of its own, because Java and the C library read their settings at the start. */
class ForeignMachineTest {

    @Test
    void onlyTheLocalZoneIsTakenFromTheMachine() throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "--enable-native-access=ALL-UNNAMED",
                                "-XX:TieredStopAtLevel=1",
                                "-Duser.language=tr",
                                "-Duser.language.format=fa",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Report.class.getName())
                        .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment()
                .putAll(Map.of("TZ", "Asia/Calcutta", "LC_ALL", "C.UTF-8", "LANGUAGE", "de"));

        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);

        assertThat(process.waitFor()).isZero();
        assertThat(output.lines())
                .containsExactly(
                        "UTC",
                        "Asia/Calcutta",
                        "port = 5432",
                        "The connection attempt failed.",
                        "No space left on device");
    }

    /** Begins as the agent does, and prints what could depend on the machine. */
    static final class Report {
        private Report() {}

        public static void main(String[] arguments) throws IOException {
            JavaDefaults.install();
            SystemCalls.useEnglishErrors();
            System.out.println(TimeZone.getDefault().getID());
            System.out.println(JavaDefaults.localZone());
            int port = 5432;
            System.out.println("port = %d".formatted(port));
            System.out.println(GT.tr("The connection attempt failed."));
            try {
                Files.writeString(Path.of("/dev/full"), "x");
            } catch (IOException e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
