package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.time.StoppedClock;
import io.kumki.restapi.PoolerStatus;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MisfitWatchTest {

    private static final String LOST = "WARNING:  you don't own a lock of type ExclusiveLock\n";

    private final StoppedClock clock = new StoppedClock();
    @TempDir Path data;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    [PHP_STATEMENT] | ERROR:  prepared statement "pdo_stmt_0000000a" does not exist
                    [PHP_STATEMENT] | ERROR,26000,"prepared statement ""pdo_stmt_00000001"" does not exist"
                    [PHP_STATEMENT] | FEHLER:  vorbereitete Anweisung »pdo_stmt_00000001« existiert nicht
                    [STATEMENT]     | ERROR:  prepared statement "a1" does not exist
                    [CURSOR]        | {"message":"cursor \\"_django_curs_14_sync_1\\" does not exist"}
                    []              | LOG:  statement: DEALLOCATE pdo_stmt_00000001
                    []              | LOG:  duration: 1200 ms  statement: FETCH FORWARD 2000 FROM "_django_curs_14_sync_1"
                    []              | ERROR:  relation "cursor" does not exist
                    """)
    void eachMessageHasAtMostOneMeaning(String expected, String line) {
        assertThat(Stream.of(Misfit.values()).filter(misfit -> misfit.isIn(line)).toList())
                .hasToString(expected);
    }

    @Test
    void onlyANewMessageIsReportedAlsoJustBeforeARotation() throws IOException {
        MisfitWatch watch = new MisfitWatch(data, clock::nanos);
        Path log = rotateTo("first.log", LOST);
        watch.check(data);
        assertThat(watch.status().misfits()).isEmpty();

        Files.writeString(log, LOST, StandardOpenOption.APPEND);
        rotateTo("second.log", "");
        watch.check(data);
        watch.poolerIsUsed();
        assertThat(watch.status())
                .isEqualTo(new PoolerStatus.Applications(true, List.of(Misfit.LOCK.text())));

        clock.nanos += Duration.ofHours(12).toNanos();
        watch.check(data);
        assertThat(watch.status()).isEqualTo(new PoolerStatus.Applications(false, List.of()));
    }

    @Test
    void aLogWithoutAFileIsPassedOnWholeAndItsEndIsSearched() throws Exception {
        Path program = data.resolve("guard");
        assertThat(outputOf(List.of("../tools/build/make-lease-guard", program.toString())))
                .isEmpty();
        MisfitWatch watch = new MisfitWatch(data, clock::nanos);
        watch.check(data);
        List<String> wrapper = watch.logWrapper(program, data);
        // cat also waits for the end of the process that copies
        List<String> command = new ArrayList<>(List.of("sh", "-c", "\"$@\" 2>&1 | cat", "sh"));
        command.addAll(wrapper);
        command.addAll(List.of("sh", "-c", "seq 500000 >&2; printf %s \"$0\" >&2", LOST));

        assertThat(outputOf(command).lines().count()).isEqualTo(500_001);

        watch.check(data);
        assertThat(watch.status().misfits()).containsExactly(Misfit.LOCK.text());
        assertThat(Files.size(Path.of(wrapper.getLast()))).isLessThanOrEqualTo(1 << 20);
    }

    private static String outputOf(List<String> command) throws IOException {
        return new String(
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .start()
                        .getInputStream()
                        .readAllBytes(),
                StandardCharsets.UTF_8);
    }

    private Path rotateTo(String name, String text) throws IOException {
        Files.writeString(data.resolve("current_logfiles"), "stderr " + name + "\n");
        return Files.writeString(data.resolve(name), text);
    }
}
