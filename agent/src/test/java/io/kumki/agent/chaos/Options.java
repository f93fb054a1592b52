package io.kumki.agent.chaos;

import java.io.IOException;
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
 * @param patroni the installation of Patroni that one member runs, or that a table compares with
 * @param table runs {@link FaultTable} instead
 * @param busy runs {@link BusyTable} instead
 * @param strain runs {@link Strain} instead, with the cores overloaded for that long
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
        Optional<Table> table,
        Optional<Busy> busy,
        Optional<Duration> strain,
        int harmless) {

    /**
     * @param samples of each fault with Kumki
     * @param pgbouncer 1.24 or newer
     */
    record Table(int samples, List<TableFault> faults, String pgbouncer) {}

    /**
     * @param samples of each fault
     * @param walMegabytes written since the checkpoint when the fault comes
     * @param restores whether Kumki's second dead machine is followed by a restore of the moment
     *     before
     */
    record Busy(int samples, List<BusyFault> faults, int walMegabytes, boolean restores) {}

    private static final List<String> KNOWN =
            List.of(
                    "--minutes",
                    "--seed",
                    "--mode",
                    "--incident-every",
                    "--patroni",
                    "--table",
                    "--busy",
                    "--wal",
                    "--restore",
                    "--faults",
                    "--pgbouncer",
                    "--strain",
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
                        "unknown option \""
                                + args[i]
                                + "\"; known are "
                                + KNOWN.subList(0, KNOWN.indexOf("--slot")));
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
                named("--mode", values.getOrDefault("--mode", "default"), Mode.values()),
                Integer.parseInt(values.getOrDefault("--slot", "")),
                Path.of(values.getOrDefault("--home", "")),
                Path.of(values.getOrDefault("--distribution", "")),
                Integer.parseInt(every),
                patroni,
                Optional.of(values).filter(_ -> values.containsKey("--table")).map(Options::table),
                Optional.of(values).filter(_ -> values.containsKey("--busy")).map(Options::busy),
                Optional.ofNullable(values.get("--strain"))
                        .map(_ -> Duration.ofMinutes(count(values, "--strain"))),
                count(values, "--harmless"));
    }

    private static Table table(Map<String, String> values) {
        String names = values.getOrDefault("--faults", "machines");
        List<TableFault> faults =
                names.matches("machines|sites")
                        ? Arrays.stream(TableFault.values())
                                .filter(fault -> fault.hitsSite() == names.equals("sites"))
                                .toList()
                        : Arrays.stream(names.split(",", -1))
                                .map(name -> named("--faults", name, TableFault.values()))
                                .toList();
        return new Table(
                count(values, "--table"), faults, values.getOrDefault("--pgbouncer", "pgbouncer"));
    }

    private static Busy busy(Map<String, String> values) {
        return new Busy(
                count(values, "--busy"),
                values.containsKey("--faults")
                        ? Arrays.stream(values.get("--faults").split(",", -1))
                                .map(name -> named("--faults", name, BusyFault.values()))
                                .toList()
                        : List.of(BusyFault.values()),
                values.containsKey("--wal") ? count(values, "--wal") : 1_050,
                "yes".equals(values.get("--restore")));
    }

    private static <T extends Enum<T>> T named(String option, String name, T[] known) {
        return Arrays.stream(known)
                .filter(one -> one.name().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                option
                                        + " \""
                                        + name
                                        + "\" is none of "
                                        + Arrays.toString(known).toLowerCase(Locale.ROOT)));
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
        return usesDefaults() || harmless > 0;
    }

    /** Whether the timing is the default one. */
    boolean usesDefaults() {
        return hasVolumes() || busy.isPresent();
    }

    /** Whether each node has volumes that can fail. */
    boolean hasVolumes() {
        return table.isPresent() || strain.isPresent();
    }

    /** In a trial, etcd's members share the nodes' hosts. */
    List<String> etcdHosts() {
        return isTrial() ? layout().etcdHosts : ChaosEtcd.NAMES;
    }

    /** That of the table's first fault. */
    ChaosLayout layout() {
        return table.map(one -> one.faults().getFirst().layout).orElse(ChaosLayout.NO_SITES);
    }

    /** For one cluster of a table, with a home and a directory for logs of its own. */
    Options with(String name, Mode otherMode, Optional<Path> otherPatroni, List<TableFault> faults)
            throws IOException {
        Path otherHome = Files.createDirectories(home.resolve(name));
        Files.createSymbolicLink(
                otherHome.resolve("logs"), Files.createDirectories(home.resolve("logs/" + name)));
        return new Options(
                time,
                seed,
                otherMode,
                slot,
                otherHome,
                distribution,
                incidentEvery,
                otherPatroni,
                table.map(one -> new Table(one.samples(), faults, one.pgbouncer())),
                busy,
                strain,
                harmless);
    }
}
