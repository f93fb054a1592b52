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
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each {@code kumkictl init} of an earlier release's manual with that release and with this
 * build, and compares the results. It also upgrades that release's directory and machine.
 */
class EarlierManualIT {

    private static final String FIVE = "8135d98e";
    private static final String SIX = "d3249631";
    private static final String MACHINE = "pg-2";
    private static final Pattern INIT =
            Pattern.compile("(?<=kumkictl )init \\w+ (--edition \\S+ )?[\\w-]+=[^\\n#>]*");

    /** The manual of 0.5.0 describes this command without showing it. */
    private static final String VIRTUAL_ADDRESS =
            "init shop " + Workplace.MACHINES + " --no-backups --client-name 10.0.1.100";

    /**
     * An intended difference.
     *
     * @param pattern matches a fact that only this build has (+), or only that release (-)
     * @param command a word that the command must have
     */
    private record Difference(String pattern, String command, String reason) {

        Difference(String pattern, String reason) {
            this(pattern, "init", reason);
        }
    }

    private static final Difference EDITION =
            new Difference(
                    "\\+kumki.yml.bootstrap.dcs.edition 0.[56]", "etcd gets a copy of the edition");
    private static final Difference BACKUP_SERVERS =
            new Difference(
                    "\\+haproxy (write leads to _wait|read leads to _primary) .*",
                    "clients wait for a primary, and read there without a standby");
    private static final Difference CHECKS =
            new Difference(
                    "\\+haproxy (write|write_checks|read_checks|agents) (listens on|leads to agents) /run/haproxy/shop-.*",
                    "only HAProxy itself uses these sockets");

    private static final Difference COMPRESSION =
            new Difference(
                    "\\+pgbackrest.conf (.global:archive-push.|compress-type=zst)",
                    "the archive keeps up with a bulk load, and every release reads it");

    private static final Difference VOLUME =
            new Difference("\\+file .*/volume.conf", "the agent waits for the volume of its data");

    private static final Difference CERTIFICATES =
            new Difference(
                    "\\+file etc/kumki/installed/certificates",
                    "a later installation keeps what the operator has added");

    private static final Map<String, List<Difference>> INTENDED =
            Map.of(
                    SIX,
                    List.of(
                            EDITION,
                            BACKUP_SERVERS,
                            CHECKS,
                            COMPRESSION,
                            VOLUME,
                            CERTIFICATES,
                            new Difference(
                                    "\\+connections.env HAPROXY_JDBC_URL=.*", "a new variable"),
                            new Difference(
                                    "(-.*primary|\\+.*default)_stall_timeout 30",
                                    "the generated limit yields to fast failover"),
                            new Difference(
                                    "(-haproxy \\w+ listens on 127.0.0.1|\\+haproxy \\w+ listens on ):500[01]",
                                    "--client-name 10.0.1.100",
                                    "scripts for 0.5.0 give a virtual address this way")),
                    FIVE,
                    List.of(
                            EDITION,
                            BACKUP_SERVERS,
                            CHECKS,
                            COMPRESSION,
                            VOLUME,
                            CERTIFICATES,
                            new Difference(
                                    "\\+connections.env (HAPROXY_\\w+_URL|BATCH_URL|\\w+_WITH_TIMEOUT)=.*",
                                    "new variables"),
                            new Difference(
                                    "\\+haproxy (pooled listens on 127.0.0.1:5002|(pooled|agents) leads to .*)",
                                    "a new port for this machine alone, and the way of the checks"),
                            new Difference("\\+file deploy", "a new script")));

    @TempDir private Path home;

    private final Set<Difference> seen = new HashSet<>();
    private final Set<String> unexplained = new TreeSet<>();

    @Test
    void theLastRelease() throws Exception {
        assertEachDifferenceHasAReason(Files.readString(Path.of("../tools/last-release")).strip());
    }

    @Test
    @Tag("release")
    void theEditionOfFive() throws Exception {
        assertEachDifferenceHasAReason(FIVE);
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
        assertThat(intended(release)).as("reasons that explain a difference").isSubsetOf(seen);
    }

    private void compare(String release, String command, Path place) throws Exception {
        Path old = place.resolve("old");
        Path oldRoot = place.resolve("old-root");
        runOld(release, command + " --directory " + old);
        runOld(release, install(old, oldRoot));
        Set<String> expected = GeneratedFacts.of(old, oldRoot, MACHINE);

        Path fresh = place.resolve("new");
        Path freshRoot = place.resolve("new-root");
        runNew(command + (release.equals(FIVE) ? " --edition 0.5" : "") + " --directory " + fresh);
        runNew(install(fresh, freshRoot));
        explain(release, command, expected, GeneratedFacts.of(fresh, freshRoot, MACHINE));

        runNew("certificates renew --directory " + old);
        // the operator's kumkictl may be newer than the machines'
        runOld(release, install(old, oldRoot));
        runNew(install(old, oldRoot));
        explain(
                release,
                "a renewal after init",
                expected,
                GeneratedFacts.of(old, oldRoot, MACHINE));
    }

    private void explain(String release, String command, Set<String> before, Set<String> after) {
        Stream.concat(
                        before.stream().filter(fact -> !after.contains(fact)).map("-"::concat),
                        after.stream().filter(fact -> !before.contains(fact)).map("+"::concat))
                .forEach(change ->
                        intended(release).stream()
                                .filter(one ->
                                        command.contains(one.command())
                                                && change.matches(one.pattern()))
                                .findFirst()
                                .ifPresentOrElse(
                                        seen::add,
                                        () -> unexplained.add(change + "  in: " + command)));
    }

    private static List<Difference> intended(String release) {
        return INTENDED.getOrDefault(release, List.of());
    }

    private List<String> commandsOfManual(String release) throws Exception {
        String manual = Files.readString(distribution(release).resolve("manual.txt"));
        Path storage =
                Files.writeString(
                        home.resolve("storage.conf"), "repo1-type=s3\nrepo1-s3-bucket=b\n");
        return Stream.concat(
                        INIT.matcher(manual.replace("\\\n", " ")).results().map(MatchResult::group),
                        Stream.of(VIRTUAL_ADDRESS))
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
