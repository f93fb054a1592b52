package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.config.Section;
import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.CommandLineUnderTest.Result;
import io.kumki.ctl.output.OperatorYaml;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.stream.Stream;

/** An operator's directory and one machine's root directory, with the real commands. */
record Workplace(Path home, Optional<Clock> clock) {

    Workplace(Path home) {
        this(home, Optional.empty());
    }

    static final String MACHINES = "pg-1=10.0.0.1 pg-2=10.0.0.2 pg-3=10.0.0.3";

    Path directory() {
        return home.resolve("shop");
    }

    Path file(String machine) {
        return directory().resolve(machine + ".kumki");
    }

    Bundle bundle(String machine) {
        return Bundle.class.cast(BundleFile.read(file(machine)));
    }

    Path installed(String path) {
        return home.resolve("root").resolve(path);
    }

    Result run(String words) {
        return kumkictl(clock, words + " --directory " + directory());
    }

    void succeed(String words) {
        Result result = run(words);
        assertThat(result.exitCode()).as(result.err()).isZero();
    }

    void init() {
        succeed(
                "init shop "
                        + MACHINES
                        + " --backups /mnt/backups --clients 10.0.1.0/24 --client-name db.example.com --pooler session");
    }

    /** Gives {@code cluster.yml} the form of Kumki 0.7.0 or earlier, with these lines. */
    void describeAsBefore(String edition) throws IOException {
        Path file = directory().resolve("cluster.yml");
        edit(file, "(?m)^pooler:.*", "");
        edit(file, "(?m)^(overrides:(\n .*)+|(?=external_etcd))", "");
        edit(file, "(?m)^format:.*", edition);
    }

    Result install(Path bundle, String options) {
        return kumkictl(
                clock,
                "install %s --root %s --bin-dir /pg/bin --data-dir /data --pooler %s"
                        .formatted(bundle, installed(""), options));
    }

    String install(String machine) {
        Result result = install(file(machine), "");
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out() + result.err();
    }

    Object setting(String path) {
        return Objects.requireNonNullElse(
                Section.at(
                        OperatorYaml.parseMapping(
                                Disk.read(installed("etc/kumki/kumki.yml")), "kumki.yml"),
                        path),
                "absent");
    }

    /** The command must fail with this message, and change no file. */
    void refuses(String message, Supplier<Result> command) throws IOException {
        Map<Path, String> before = contents();
        Result result = command.get();
        assertThat(result.err()).contains("Error: ", message).doesNotContain("Exception");
        assertThat(result.exitCode()).isNotZero();
        assertThat(contents()).isEqualTo(before);
    }

    Map<Path, String> contents() throws IOException {
        Map<Path, String> contents = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(home)) {
            for (Path path : paths.filter(path -> !path.endsWith(".lock")).toList()) {
                contents.put(
                        path,
                        Files.isDirectory(path)
                                ? ""
                                : Files.readString(path, StandardCharsets.ISO_8859_1));
            }
        }
        return contents;
    }

    static void edit(Path file, String pattern, String replacement) throws IOException {
        String text = Files.readString(file);
        assertThat(text).containsPattern(pattern);
        Files.writeString(file, text.replaceFirst(pattern, Matcher.quoteReplacement(replacement)));
    }

    static String mode(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    static Result kumkictl(String words) {
        return kumkictl(Optional.empty(), words);
    }

    private static Result kumkictl(Optional<Clock> clock, String words) {
        CommandLineUnderTest line =
                new CommandLineUnderTest((_, _, _, _) -> {
                    throw new AssertionError("no etcd is needed");
                });
        clock.ifPresent(own -> line.clock = own);
        return line.run(words.strip().split(" ", -1));
    }
}
