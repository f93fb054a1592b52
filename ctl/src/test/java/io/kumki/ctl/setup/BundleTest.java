package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.console.CtlException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BundleTest {

    private final Workplace place;

    BundleTest(@TempDir Path home) {
        place = new Workplace(home);
        place.init();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"../outside", "tls/../../outside", "/outside", "..\\outside", "kumki.yml"})
    void anUnknownEntryIsRefused(String name) throws Exception {
        repack(entries -> entries.put(name, "text"));

        refused("unexpected entry");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
                    cluster.yml | name: 'shop' | name: 'shop;true' | the cluster's name
                    cluster.yml | 'pg-2' | "pg-2\\nDAEMON_ARGS=x" | a machine's name
                    cluster.yml | 10.0.0.2 | $(true) | IP address
                    cluster.yml | 'app' | 'app" superuser --' | the role
                    cluster.yml | /mnt/backups | /mnt/../etc | absolute path
                    cluster.yml | 10.0.1.0/24 | 10.0.1.0/24 trust | a network
                    passwords.yml | backups: .* | backups: "x\\ncmd=true" | one line
                    storage.conf | ^ | repo1-host-cmd=true | storage option
                    storage.conf | ^ | repo1-s3-process-cmd=true | storage option
                    machine | pg-1 | ../pg-1 | no machine
                    ca.crt | BEGIN | START | no certificate
                    """)
    void aValueCannotBecomeACommandOrAPath(
            String entry, String pattern, String replacement, String message) throws Exception {
        repack(entries ->
                entries.computeIfPresent(
                        entry,
                        (_, text) ->
                                text.replaceFirst(pattern, Matcher.quoteReplacement(replacement))));

        refused(message);
    }

    @Test
    void aMissingEntryIsRefused() throws Exception {
        repack(entries -> entries.remove("storage.conf"));

        refused("storage.conf is missing");
    }

    @Test
    void aHugeEntryIsRefused() throws Exception {
        repack(entries -> entries.put("storage.conf", "\n".repeat(2 << 20)));

        refused("too large");
    }

    @Test
    void anotherKeyIsRefused() throws Exception {
        repack(entries -> entries.put("node.key", place.bundle("pg-2").node().key()));

        refused("doesn't match its key");
    }

    @Test
    void aShortenedFileIsRefused() throws Exception {
        Files.write(
                place.file("pg-1"), Arrays.copyOf(Files.readAllBytes(place.file("pg-1")), 3000));

        refused("is damaged");
    }

    @Test
    void aChangedByteIsRefusedOrChangesNoValue() throws Exception {
        byte[] good = Files.readAllBytes(place.file("pg-1"));
        List<Object> expected = values(place.bundle("pg-1"));
        for (int at = 0; at < good.length; at += 13) {
            byte[] bad = good.clone();
            bad[at] = (byte) ~bad[at];
            Files.write(place.file("changed"), bad);
            try {
                assertThat(values(place.bundle("changed"))).isEqualTo(expected);
            } catch (CtlException e) {
                assertThat(e).hasMessageContaining("is damaged");
            }
        }
    }

    private static List<Object> values(Bundle bundle) {
        return List.of(
                bundle.cluster(), bundle.machine(), bundle.passwords().text(), bundle.tlsFiles());
    }

    @ParameterizedTest
    @ValueSource(strings = {"2020-01-01T00:00:00Z", "2030-01-01T00:00:00Z"})
    void certificatesMustBeValidByThisClock(Instant issued) throws Exception {
        new ClusterDirectory(place.directory()).update(UnaryOperator.identity(), issued);

        refused("Correct the clock");
    }

    private void refused(String message) throws IOException {
        place.refuses(message, () -> place.install(place.file("pg-1"), ""));
    }

    private void repack(Consumer<Map<String, String>> change) throws IOException {
        Map<String, String> entries = new TreeMap<>();
        try (ZipFile zip = new ZipFile(place.file("pg-1").toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                entries.put(
                        entry.getName(),
                        new String(
                                zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        change.accept(entries);
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(place.file("pg-1")))) {
            for (var entry : entries.entrySet()) {
                zip.putNextEntry(new ZipEntry(entry.getKey()));
                zip.write(entry.getValue().getBytes(StandardCharsets.UTF_8));
            }
        }
    }
}
