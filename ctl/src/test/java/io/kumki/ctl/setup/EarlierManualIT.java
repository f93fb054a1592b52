package io.kumki.ctl.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.ctl.CommandLineUnderTest.Result;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each {@code kumkictl init} of an earlier release's manual with that release and with this
 * build, and compares the results. It also upgrades that release's directory and machine.
 */
class EarlierManualIT {

    private static final String MACHINE = "pg-2";
    private static final Pattern INIT =
            Pattern.compile("(?<=kumkictl )init \\w+ (--edition \\S+ )?[\\w-]+=[^\\n#>]*");

    /**
     * An intended difference.
     *
     * @param pattern matches a fact that only this build has (+), or only that release (-)
     * @param occasion {@link #NEW}, {@link #RENEWAL} or {@link #ALWAYS}
     */
    private record Difference(String pattern, String occasion, String reason) {}

    private static final String NEW = "a new cluster";
    private static final String RENEWAL = "a renewal";
    private static final String ALWAYS = "";

    private static final List<Difference> INTENDED =
            List.of(
                    new Difference(
                            "-kumki.yml.bootstrap.dcs.edition 0.6",
                            NEW,
                            "there is one set of defaults"),
                    new Difference(
                            "-kumki.yml.bootstrap.dcs.fast_failover (true|false)",
                            NEW,
                            "fast failover is the default"),
                    new Difference(
                            "\\+kumki.yml.bootstrap.dcs.default_stall_timeout 30",
                            NEW,
                            "it applies only if fast failover is switched off later"),
                    new Difference(
                            "-(haproxy pooled |connections.env \\w*POOLER_).*",
                            NEW,
                            "a cluster has poolers only on request"),
                    new Difference(
                            "\\+haproxy open_files leads to own .*",
                            ALWAYS,
                            "HAProxy reads its own limit of connections"),
                    new Difference(
                            "\\+haproxy (poolers |pooled_checks |pooled leads to _wait ).*",
                            RENEWAL,
                            "a pooler's sessions outlast a blackout"),
                    new Difference(
                            "\\+file etc/systemd/system/etcd.service.d/peers.conf",
                            ALWAYS,
                            "etcd 3.6 has renamed a variable"));

    @TempDir private Path home;

    private final Set<Difference> seen = new HashSet<>();
    private final Set<String> unexplained = new TreeSet<>();

    @Test
    void theLastRelease() throws Exception {
        assertEachDifferenceHasAReason(Files.readString(Path.of("../tools/last-release")).strip());
    }

    private void assertEachDifferenceHasAReason(String release) throws Exception {
        assumeTrue(
                Files.exists(distribution(release)),
                "NOT TESTED: run tools/deps/fetch-release " + release);
        List<String> commands = commandsOfManual(release);
        assertThat(commands).hasSizeGreaterThan(3);

        for (String command : commands) {
            compare(release, command, Files.createTempDirectory(home, "case"));
        }

        assertThat(unexplained).isEmpty();
        assertThat(INTENDED).as("reasons that explain a difference").isSubsetOf(seen);
    }

    private void compare(String release, String command, Path place) throws Exception {
        Path old = place.resolve("old");
        Path oldRoot = place.resolve("old-root");
        runOld(release, command + " --directory " + old);
        runOld(release, install(old, oldRoot));
        Set<String> expected = GeneratedFacts.of(old, oldRoot, MACHINE);

        Path fresh = place.resolve("new");
        Path freshRoot = place.resolve("new-root");
        runNew(command.replace(" --edition 0.6", "") + " --directory " + fresh);
        runNew(install(fresh, freshRoot));
        explain(NEW + ": " + command, expected, GeneratedFacts.of(fresh, freshRoot, MACHINE));

        runNew("certificates renew --directory " + old);
        runNew(install(old, oldRoot));
        explain(RENEWAL + " after " + command, expected, GeneratedFacts.of(old, oldRoot, MACHINE));
    }

    private void explain(String command, Set<String> before, Set<String> after) {
        Stream.concat(
                        before.stream().filter(fact -> !after.contains(fact)).map("-"::concat),
                        after.stream().filter(fact -> !before.contains(fact)).map("+"::concat))
                .forEach(change ->
                        INTENDED.stream()
                                .filter(one ->
                                        command.contains(one.occasion())
                                                && change.matches(one.pattern()))
                                .findFirst()
                                .ifPresentOrElse(
                                        seen::add,
                                        () -> unexplained.add(change + "  in: " + command)));
    }

    private List<String> commandsOfManual(String release) throws Exception {
        String manual = Files.readString(distribution(release).resolve("manual.txt"));
        Path storage =
                Files.writeString(
                        home.resolve("storage.conf"), "repo1-type=s3\nrepo1-s3-bucket=b\n");
        return INIT.matcher(manual.replace("\\\n", " "))
                .results()
                .map(MatchResult::group)
                // these need the files of a company
                .filter(command -> !command.matches(".*--(company-ca|etcd).*"))
                .map(command ->
                        command.replaceAll("--directory \\S+", "")
                                .replace("storage.conf", storage.toString())
                                .strip()
                                .replaceAll(" +", " "))
                .distinct()
                .toList();
    }

    private static String install(Path directory, Path root) {
        return "install %s/%s.kumki --root %s --bin-dir /pg/bin --data-dir /data --pooler"
                .formatted(directory, MACHINE, root);
    }

    private static void runNew(String words) {
        Result result = Workplace.kumkictl(words);
        assertThat(result.exitCode()).as("%s: %s", words, result.err()).isZero();
    }

    private static void runOld(String release, String words) throws Exception {
        List<String> command = new ArrayList<>(List.of(distribution(release) + "/bin/kumkictl"));
        command.addAll(List.of(words.split(" ", -1)));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("%s: %s", command, output).isZero();
    }

    private static Path distribution(String release) {
        return Path.of("/var/tmp/kumki-release-" + release);
    }
}
