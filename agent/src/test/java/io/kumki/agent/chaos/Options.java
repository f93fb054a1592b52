package io.kumki.agent.chaos;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * The command line.
 *
 * @param time how long faults come
 * @param slot of the namespaces' names
 * @param home for data and logs
 * @param distribution that is run
 * @param incidentEvery every round with a multiple of this number is an incident; 0 for none
 * @param patroni the installation of Patroni that one member runs
 * @param deaths runs {@link DeathBench} instead, with that many deaths
 * @param harmless runs {@link HarmlessFaults} instead, with that many rounds
 */
record Options(
        Duration time,
        long seed,
        Mode mode,
        int slot,
        Path home,
        Path distribution,
        int incidentEvery,
        Optional<Path> patroni,
        int deaths,
        int harmless) {

    private static final List<String> KNOWN =
            List.of(
                    "--minutes",
                    "--seed",
                    "--mode",
                    "--incident-every",
                    "--patroni",
                    "--deaths",
                    "--harmless",
                    "--slot",
                    "--home",
                    "--distribution");

    /**
     * @throws IllegalArgumentException with what is wrong and what is right
     */
    static Options parse(String[] args, Random chance) {
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i < args.length; i += 2) {
            if (!KNOWN.contains(args[i])) {
                throw new IllegalArgumentException(
                        "unknown option \"" + args[i] + "\"; known are " + KNOWN.subList(0, 7));
            }
            if (i + 1 == args.length) {
                throw new IllegalArgumentException("\"" + args[i] + "\" needs a value");
            }
            values.put(args[i], args[i + 1]);
        }
        String minutes = values.getOrDefault("--minutes", "10");
        if (!minutes.matches("[0-9]{1,4}(\\.[0-9]{1,3})?")) {
            throw new IllegalArgumentException(
                    "--minutes \"" + minutes + "\" is no number such as 10 or 0.5");
        }
        String seed =
                Optional.ofNullable(values.get("--seed"))
                        .orElseGet(() -> Integer.toString(chance.nextInt(1, 1_000_000)));
        if (!seed.matches("-?[0-9]{1,18}")) {
            throw new IllegalArgumentException("--seed \"" + seed + "\" is no whole number");
        }
        String every = values.getOrDefault("--incident-every", "4");
        if (!every.matches("[0-9]{1,4}")) {
            throw new IllegalArgumentException(
                    "--incident-every \"" + every + "\" isn't a number of rounds such as 4");
        }
        Optional<Path> patroni =
                Optional.ofNullable(values.get("--patroni"))
                        .map(directory -> Path.of(directory).toAbsolutePath());
        if (patroni.isPresent() && !Files.isExecutable(patroni.get().resolve("bin/patroni"))) {
            throw new IllegalArgumentException(
                    "--patroni \""
                            + patroni.get()
                            + "\" has no bin/patroni; use the directory that tools/deps/fetch-patroni4 prints");
        }
        for (String needed : List.of("--slot", "--home", "--distribution")) {
            if (!values.containsKey(needed)) {
                throw new IllegalArgumentException(
                        needed + " is missing; use tools/test/run-chaos");
            }
        }
        return new Options(
                Duration.ofMillis((long) (Double.parseDouble(minutes) * 60_000)),
                Long.parseLong(seed),
                mode(values.getOrDefault("--mode", "sync")),
                Integer.parseInt(values.getOrDefault("--slot", "")),
                Path.of(values.getOrDefault("--home", "")),
                Path.of(values.getOrDefault("--distribution", "")),
                Integer.parseInt(every),
                patroni,
                count(values, "--deaths"),
                count(values, "--harmless"));
    }

    private static Mode mode(String name) {
        return Arrays.stream(Mode.values())
                .filter(mode -> mode.name().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                "--mode \""
                                        + name
                                        + "\" is none of "
                                        + Arrays.toString(Mode.values()).toLowerCase(Locale.ROOT)));
    }

    private static int count(Map<String, String> values, String option) {
        String text = values.getOrDefault(option, "0");
        if (!text.matches("[0-9]{1,4}")) {
            throw new IllegalArgumentException(
                    option + " \"" + text + "\" isn't a number such as 10");
        }
        return Integer.parseInt(text);
    }

    boolean isTrial() {
        return deaths > 0 || harmless > 0;
    }

    /** In a trial, each node's host has its own etcd member. */
    List<String> etcdHosts() {
        return isTrial() ? List.of("n1", "n2", "n3") : ChaosEtcd.NAMES;
    }

    Options with(Path otherHome, Optional<Path> otherPatroni) {
        return new Options(
                time,
                seed,
                mode,
                slot,
                otherHome,
                distribution,
                incidentEvery,
                otherPatroni,
                deaths,
                harmless);
    }
}
